// Package schedule runs jobs at due times that survive restarts and handovers, on the replica that leads.
//
// A table has one row for each job, with its next due time. [NewTx] moves that time on in the same guarded transaction
// as the job's writes, so they commit exactly once for each due time that runs. [New] is for work outside the database,
// and runs it at least once. The database's clock decides when a job is due.
//
// docs/schedule.md has an example and the exact rules.
package schedule
