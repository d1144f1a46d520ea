package jobtable

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/safesql"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// The errors of [Find].
var (
	ErrNoTable        = errors.New("there is no table " + DueTimes)
	ErrSeveralSchemas = errors.New("several schemas have a table " + DueTimes)
)

// The errors of an operation in package schedule to which the command line adds its own repair.
var (
	ErrNoAttempts       = errors.New("there is no table " + Attempts)
	ErrSeveralElections = errors.New("several elections have a job of that name")
)

// Tables says where the tables are, and what the role lacks to read them. All names but Schema are quoted for
// SQL.
type Tables struct {
	Schema   string
	DueTimes string
	Attempts string // empty if there is none
	Role     string
	Grant    string // the statements that let the role read both; empty if it may
}

const findSQL = `SELECT nspname, quote_ident(nspname), quote_ident(current_user), relname,
	has_schema_privilege(n.oid, 'USAGE'), has_table_privilege(c.oid, 'SELECT')
	FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = relnamespace
	WHERE relname IN ('` + DueTimes + `', '` + Attempts + `') AND relkind = 'r' AND relpersistence <> 't'
	ORDER BY nspname, relname LIMIT 10000`

// FindAll looks for the tables in the catalog of the connection's database. It returns those of each schema, sorted.
func FindAll(ctx context.Context, conn *pgconn.PgConn) (all []Tables, _ error) {
	sql := findSQL
	if conn.TxStatus() == 'I' { // a transaction that is open may go on to change a job
		sql = safesql.ReadOnly + sql
	}
	result, err := safesql.Query(ctx, conn, sql)
	if err != nil {
		return nil, err
	}
	rows := slices.DeleteFunc(result.Rows, func(row [][]byte) bool { return len(row) != 6 })
	for i, row := range rows {
		if string(row[3]) != DueTimes {
			continue
		}
		quoted := string(row[1])
		t := Tables{Schema: string(row[0]), DueTimes: quoted + "." + DueTimes, Role: string(row[2])}
		var grants, unreadable []string
		if string(row[4]) != "t" {
			grants = append(grants, fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s", quoted, t.Role))
		}
		if string(row[5]) != "t" {
			unreadable = append(unreadable, t.DueTimes)
		}
		if i+1 < len(rows) && string(rows[i+1][0]) == t.Schema {
			if t.Attempts = quoted + "." + Attempts; string(rows[i+1][5]) != "t" {
				unreadable = append(unreadable, t.Attempts)
			}
		}
		if len(unreadable) > 0 {
			grants = append(grants, fmt.Sprintf("GRANT SELECT ON %s TO %s", strings.Join(unreadable, ", "), t.Role))
		}
		t.Grant = strings.Join(grants, "; ")
		all = append(all, t)
	}
	return all, nil
}

// Find returns the tables of one schema. An empty schema means the only one that has them. If several have, the error
// names them.
func Find(ctx context.Context, conn *pgconn.PgConn, schema string) (Tables, error) {
	all, err := FindAll(ctx, conn)
	all = slices.DeleteFunc(all, func(t Tables) bool { return schema != "" && t.Schema != schema })
	switch {
	case err != nil:
		return Tables{}, err
	case len(all) == 0:
		return Tables{}, ErrNoTable
	case len(all) == 1:
		return all[0], nil
	}
	var quoted []string
	for _, t := range all {
		quoted = append(quoted, strings.TrimSuffix(t.DueTimes, "."+DueTimes))
	}
	return Tables{}, fmt.Errorf("%w: %s", ErrSeveralSchemas, strings.Join(quoted, ", "))
}

// IsElection reports whether stored is the key of the election that a user has given by its name or key. An empty
// wanted matches all.
func IsElection(stored, wanted string) bool {
	if wanted == "background-leader" && stored == lockkey.BackgroundLeader().String() { // as the status page calls it
		return true
	}
	named, errName := lockkey.Named(strings.TrimPrefix(wanted, "background-leader/"))
	key, errKey := lockkey.Parse(wanted)
	return wanted == "" || errName == nil && stored == named.String() || errKey == nil && stored == key.String()
}
