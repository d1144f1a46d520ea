// Package health judges the services that the exporter watches, for the status page.
//
// It groups locks as the alerts do. A [View] is a lock as one target sees it, and a [Card] joins the views of one
// election of a service. Each card gets its past, then its jobs, its headline and its advice. docs/exporter.md says
// what the colours mean.
//
// The package waits for nothing and keeps no state. Goroutines may share a [Report], but must not change it.
package health
