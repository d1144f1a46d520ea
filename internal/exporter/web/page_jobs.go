package web

import (
	"cmp"
	"slices"

	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
)

// A table has up to maxTableJobs rows. All tables share maxPageJobs, but each gets at least minTableJobs.
const (
	minTableJobs = 3
	maxTableJobs = 50
	maxPageJobs  = 500
)

const (
	// maxOtherTables is the maximum number of elections without a card. The owner of a table decides how many it has.
	maxOtherTables = 20
	// maxJobNotes is the maximum number of problems with reading jobs on one card.
	maxJobNotes = 5
)

// jobsPlace is where the jobs of an election are stored. Each target on that server can read them.
type jobsPlace struct {
	server       server
	datname, key string
}

func (v *view) jobsPlace() jobsPlace { return jobsPlace{v.server(), v.name().Datname, v.Key} }

// jobNotes has the problems with reading jobs that stand on one card.
type jobNotes struct {
	Shown []jobs.Problem
	More  int
}

// addJobs puts the jobs of each election on its card. Jobs whose election has no card get a place of their own, which
// names no deployment: the target that has read them may watch another service.
func (p *page) addJobs(readers []*jobs.Reader, views []*view) {
	servers := make(map[string]server) // by target
	for _, v := range views {
		servers[v.Target] = v.server()
	}

	var order []jobsPlace
	var problems []jobs.Problem
	readings := make(map[jobsPlace][]*jobTable) // one for each target that has read them
	for _, reader := range readers {
		list := reader.List()
		problems = append(problems, list.Problems...)

		for _, table := range splitJobs(list) {
			place := jobsPlace{servers[reader.Target()], table.Jobs[0].Datname, table.Jobs[0].Key}
			if readings[place] == nil {
				order = append(order, place)
			}
			readings[place] = append(readings[place], table)
		}
	}

	rows := max(minTableJobs, min(maxTableJobs, maxPageJobs/max(1, len(order))))
	p.addJobsToCards(readings, rows)
	p.addOtherJobs(order, readings, rows)
	p.addJobNotes(problems)
}

// splitJobs returns a table for each election in each database.
func splitJobs(list jobs.List) (tables []*jobTable) {
	byPlace := make(map[jobsPlace]*jobTable)
	for _, job := range list.Jobs {
		place := jobsPlace{datname: job.Datname, key: job.Key}
		if byPlace[place] == nil {
			byPlace[place] = &jobTable{Now: list.Now}
			tables = append(tables, byPlace[place])
		}
		byPlace[place].Jobs = append(byPlace[place].Jobs, job)
	}

	for _, table := range tables {
		slices.SortStableFunc(table.Jobs, func(a, b jobs.Job) int { return b.Shown.Urgency() - a.Shown.Urgency() })
	}
	return tables
}

// addJobsToCards gives each card the jobs of its election, and removes those from the readings.
func (p *page) addJobsToCards(readings map[jobsPlace][]*jobTable, rows int) {
	type shownJobs struct {
		service service
		place   jobsPlace
	}
	isShown := make(map[shownJobs]bool)

	for _, c := range p.Cards {
		shown := shownJobs{c.service(), c.jobsPlace()}
		tables := readings[shown.place]
		if len(tables) == 0 || isShown[shown] {
			continue
		}
		isShown[shown] = true

		// The card's own target is the likeliest to have all privileges for these tables.
		own := slices.IndexFunc(tables, func(t *jobTable) bool { return t.Jobs[0].Target == c.Target })
		c.Jobs = new(*tables[max(0, own)])
		c.Jobs.rows = rows
		c.Jobs.hasOneLeader = c.hasOneLeader()
	}

	for _, c := range p.Cards {
		for _, v := range c.views {
			delete(readings, v.jobsPlace())
		}
	}
}

// addOtherJobs adds the jobs that are left, those in trouble first.
func (p *page) addOtherJobs(order []jobsPlace, readings map[jobsPlace][]*jobTable, rows int) {
	var others []*jobTable
	for _, place := range order {
		if tables := readings[place]; len(tables) > 0 {
			tables[0].rows = rows
			others = append(others, tables[0])
		}
	}
	slices.SortStableFunc(others, func(a, b *jobTable) int { return cmp.Compare(a.tone(), b.tone()) })

	p.OtherJobs = others[:min(len(others), maxOtherTables)]
	for _, table := range others[len(p.OtherJobs):] {
		p.OmittedJobs += len(table.Jobs)
	}
}

// addJobNotes puts each problem on a card of its target: on one in its database, or else on the first.
func (p *page) addJobNotes(problems []jobs.Problem) {
	type database struct{ target, datname string }
	first := make(map[database]*card)
	for _, c := range slices.Backward(p.Cards) {
		first[database{c.Target, c.Datname}] = c
		first[database{target: c.Target}] = c
	}

	for _, problem := range problems {
		c := cmp.Or(first[database{problem.Target, problem.Datname}], first[database{target: problem.Target}])
		switch {
		case c == nil || problem.Kind == jobs.Vague:
		case len(c.JobNotes.Shown) < maxJobNotes:
			c.JobNotes.Shown = append(c.JobNotes.Shown, problem)
		default:
			c.JobNotes.More++
		}
	}
}

// jobsLead begins the sentence about a problem.
func jobsLead(p jobs.Problem) string {
	if p.Kind == jobs.Partial {
		return "Cannot show all about scheduled jobs"
	}
	return "Cannot show scheduled jobs"
}
