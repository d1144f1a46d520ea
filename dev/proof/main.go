// Command proof counts how many transactions replaced leaders still commit, for four ways to elect a leader.
//
// It runs three replicas on a PostgreSQL server and ends the session of the leader again and again. The leader does not
// hear of that, because a proxy holds back the news. Each replica writes while it leads, and goes on for a while after
// its term has ended. A transaction is late if it commits after the first one of a later term.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/plexsphere/leader-exporter/internal/cli"
	"github.com/plexsphere/leader-exporter/internal/input"
	"github.com/plexsphere/leader-exporter/internal/testing/build"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

const help = `Counts how many transactions replaced leaders still commit, for four ways to
elect a leader.

Three replicas write to a PostgreSQL server. The leader loses its session at
random moments and does not hear of it. A transaction is late if it commits
after the first one of a later term.

In one more run, a replica of this checkout and one of the baseline commit
take the lock from each other in turns.

It exits with 0 if no late transaction committed with the guard of package
leader, and with 1 otherwise.`

func main() { cli.Main(run) }

// run is the whole program. It returns the exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	redacted := cli.NewRedactor(stderr)
	const failed, usage = 1, 2
	code := usage
	var p plan
	var dsn string
	root := &cobra.Command{Use: "proof", Long: help, RunE: func(*cobra.Command, []string) error {
		if p.transactions < 1 || p.handovers < 1 || p.interval < time.Millisecond {
			return errors.New("want at least one transaction, one handover and 1ms")
		}
		code = failed
		return prove(ctx, cmp.Or(dsn, input.Variable("DSN")), p, stdout, redacted)
	}}
	root.Flags().StringVar(&dsn, "dsn", "", "`URL` of a database. It must lead directly to the server, over TCP. The "+
		"program creates the schema "+schema+" there and drops it at the end. Default: the environment variable DSN, or a "+
		"server that the program starts.")
	root.Flags().IntVar(&p.transactions, "transactions", 10000, "How many transactions commit in each way, at least.")
	root.Flags().IntVar(&p.handovers, "handovers", 50, "How often the leader loses its session in each way.")
	root.Flags().DurationVar(&p.interval, "interval", 250*time.Millisecond, "Time between two checks of a replica.")
	if err := cli.Execute(root, args, stdout, redacted); err != nil {
		fmt.Fprintf(redacted, "proof: %v\n", err)
		return code
	}
	return 0
}

// prove tries all ways, prints the table and returns the verdict.
func prove(ctx context.Context, dsn string, p plan, stdout, progress io.Writer) error {
	folder, err := os.MkdirTemp("", "leader-proof-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	all, notes := ways(), ""
	switch mixed, err := buildBaseline(ctx, folder); {
	case errors.Is(err, build.ErrNoCommit):
		notes = fmt.Sprintf("\nThe row with commit %s is left out: %v.\n", build.Baseline, build.ErrNoCommit)
	case err != nil:
		return err
	default:
		all = append(all, mixed)
	}
	results, err := compare(ctx, dsn, all, p, progress)
	if err != nil {
		return err
	}
	fmt.Fprint(stdout, table(results), notes)
	return verdict(results)
}

// compare tries the ways in the database, or on a server of its own without a dsn.
func compare(ctx context.Context, dsn string, ways []way, p plan, progress io.Writer) ([]result, error) {
	if dsn == "" {
		template, err := pgserver.NewTemplate(ctx)
		if err != nil {
			return nil, err
		}
		defer func() { _ = template.Remove() }()
		server, err := pgserver.Start(ctx, template, pgserver.Options{})
		if err != nil {
			return nil, err
		}
		defer func() { _ = server.Close() }()
		dsn = server.DSN("postgres")
	}
	var results []result
	for _, w := range ways {
		r, err := try(ctx, dsn, w, p, progress)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", w.name, err)
		}
		results = append(results, r)
	}
	return results, nil
}

// result is what happened in one way.
type result struct {
	way way
	tally
	takeovers []time.Duration // from the end of a leader's session to the first transaction of the next leader
}

// table returns the results as Markdown.
func table(results []result) string {
	var text strings.Builder
	text.WriteString("| Replicas use | late transactions | share | next leader writes after (median) |\n" +
		"|---|---:|---:|---:|\n")
	for _, r := range results {
		slices.Sort(r.takeovers)
		fmt.Fprintf(&text, "| %s | %d of %d | %.0f %% | %.1f s |\n", r.way.name, r.late, r.committed,
			100*float64(r.late)/float64(r.committed), r.takeovers[len(r.takeovers)/2].Seconds())
	}
	return text.String()
}

// verdict returns an error if the guard let a transaction through, or if the run could not have shown that.
func verdict(results []result) error {
	seen := false
	for _, r := range results {
		if r.way.isGuarded && r.late > 0 {
			return fmt.Errorf("%d late transactions committed with the guard", r.late)
		}
		seen = seen || r.late > 0
	}
	if !seen {
		return errors.New("no way let a late transaction through, so this run proves nothing: try more handovers")
	}
	return nil
}
