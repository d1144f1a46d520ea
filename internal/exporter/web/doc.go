// Package web serves the exporter's status page, API and metrics over HTTP.
//
//	GET /                     the status page
//	GET /api/v1/locks         who holds each lock now
//	GET /api/v1/terms         who held each lock before, newest first, in pages
//	GET /api/v1/jobs          the scheduled jobs, problems first
//	GET /api/v1/openapi.yaml  the description of the API
//	GET /metrics              the metrics of the targets, the locks and this process
//	GET /-/healthy, /-/ready  whether the process runs
//	POST /-/reload            reloads the configuration, if the exporter allows it
//	GET /debug/pprof/         profiles of this process, if the exporter serves them
//
// # The status page
//
// Package health judges the services. This package lays out its report, limits its size, and draws the timelines.
//
// # Invariants
//
//   - I1: No request waits for a database, except briefly for the jobs. It then holds up no other request.
//   - I2: Unknown values are omitted, or reported as unknown with the reason. The last known holder is not reported as
//     the current one.
//   - I3: No response contains a password, or the text of a job's error.
//
// # Concurrency
//
// Goroutines may share everything in this package.
package web
