// Package schedule runs jobs at due times that survive restarts and handovers, on the replica that leads.
//
// Most services use it through CronTx and Cron of package background. On its own, create a [Job] and call its Run on
// every replica:
//
//   - [NewTx] is for work in the database. The job's writes and its next due time commit in one transaction, so it
//     commits at most once for a due time. PostgreSQL refuses that commit if another replica has taken over.
//   - [New] is for other work, such as a call to another service. It can run again for a due time.
//
// A table has one row for each job, with its next due time. The database's clock decides when a job is due. If several
// due times pass during an outage, one run makes up for them.
//
// A second table has the last attempt of each job. [RunNow], [Pause], [Resume], [Skip] and [Remove] change a job.
//
// docs/schedule.md explains the usual cases, and docs/maintainers/rules.md the rare ones.
package schedule
