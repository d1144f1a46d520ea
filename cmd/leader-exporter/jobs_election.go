package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// isWanted reports whether --election selects the job.
func (c *jobsCommand) isWanted(j jobtable.Job) bool {
	return jobtable.IsElection(j.Election, c.elections.Resolve(c.job.Election))
}

// fallBack lets --election mean the election of that name, if a lock has the name too but none of the jobs.
func (c *jobsCommand) fallBack(all []jobtable.Job) {
	if !slices.ContainsFunc(all, c.isWanted) && slices.ContainsFunc(all, c.isNamed) {
		c.elections = slices.DeleteFunc(slices.Clone(c.elections), func(l lockwatch.Lock) bool {
			return l.Name == c.job.Election
		})
	}
}

// isNamed reports whether --election selects the job if the names of locks do not count.
func (c *jobsCommand) isNamed(j jobtable.Job) bool {
	return jobtable.IsElection(j.Election, c.job.Election)
}

// electionName returns what --election accepts for the stored key: a name if one is known, or else the key.
func (c *jobsCommand) electionName(key string) string {
	if c.job.Election != "" && c.isWanted(jobtable.Job{Election: key}) {
		return cmp.Or(c.elections.Name(key), c.job.Election)
	}
	return cmp.Or(c.elections.Name(key), key)
}

// chooseElection returns the election whose job is to change. If the jobs cannot be read, it leaves the search to the
// change, whose errors name the repair.
func (c *jobsCommand) chooseElection(ctx context.Context) (string, error) {
	preferred := c.job.Election == "" && c.elections.HasName()
	all, now, err := c.tables.Read(ctx, c.conn.PgConn(), c.printsError)
	if err != nil && preferred && len(c.elections) > 1 {
		return "", fmt.Errorf("%w: name the election with --election", err)
	}
	if c.conn.IsClosed() { // by a table that is too large to list
		if err := c.connect(ctx, c.conn.Config()); err != nil {
			return "", err
		}
	}
	c.fallBack(all)
	var found, others []jobtable.Job
	for _, j := range all {
		switch {
		case j.Name != c.job.Name:
		case c.isWanted(j) && (!preferred || c.elections.Has(j.Election)):
			found = append(found, j)
		default:
			others = append(others, j)
		}
	}
	switch {
	case len(found) == 1:
		c.stored = found[0]
		c.storedAt = now
		return c.stored.Election, nil
	case len(found) > 1:
		return "", fmt.Errorf("%w: %s", jobtable.ErrSeveralElections, c.electionNames(found))
	case len(others) > 0:
		return "", fmt.Errorf("job %q belongs to another election, which may be another service's: "+
			"only if it is yours, set --election to %s", c.job.Name, c.electionNames(others))
	case preferred:
		return c.elections[0].Key.String(), nil
	default:
		return c.elections.Resolve(c.job.Election), nil
	}
}

func (c *jobsCommand) electionNames(jobs []jobtable.Job) string {
	var names []string
	for _, j := range jobs {
		names = append(names, c.electionName(j.Election))
	}
	return strings.Join(names, " or ")
}
