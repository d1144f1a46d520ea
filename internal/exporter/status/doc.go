// Package status describes locks and terms as the status page, the API and the command line show them.
//
// Its values do not change after they are created, so goroutines may share them.
package status
