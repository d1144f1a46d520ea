// Package sqldrivers tests leader.BeginFuncSQL with each driver of database/sql. It is in this module so that services
// do not inherit the drivers as requirements.
package sqldrivers
