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

// [Find] returns these errors.
var (
	ErrNoTable        = errors.New("there is no table " + DueTimes)
	ErrSeveralSchemas = errors.New("several schemas have a table " + DueTimes)
)

// An operation of package schedule returns these errors. The command line adds its own repair to them.
var (
	ErrNoAttempts       = errors.New("there is no table " + Attempts)
	ErrSeveralElections = errors.New("several elections have a job of that name")
)

// Tables says where the tables are, and what the role lacks to read them. All names but Schema are quoted for
// SQL.
type Tables struct {
	Schema   string
	DueTimes string
	Attempts string // It is empty if that table is missing.
	Role     string
	Grant    string // These statements let the role read both tables. It is empty if the role already may.
}

const findSQL = `SELECT nspname, quote_ident(nspname), quote_ident(current_user), relname,
	has_schema_privilege(n.oid, 'USAGE'), has_table_privilege(c.oid, 'SELECT')
	FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = relnamespace
	WHERE relname IN ('` + DueTimes + `', '` + Attempts + `') AND relkind = 'r' AND relpersistence <> 't'
	ORDER BY nspname, relname LIMIT 10000`

// FindAll looks for the tables in the catalog of the connection's database. It returns those of each schema, sorted.
func FindAll(ctx context.Context, conn *pgconn.PgConn) ([]Tables, error) {
	found, err := readCatalog(ctx, conn)
	if err != nil {
		return nil, err
	}

	var all []Tables
	for i, table := range found {
		if table.name != DueTimes {
			continue
		}

		// The list is sorted, so a table of attempts follows the due times of its schema.
		inSchema := []catalogEntry{table}
		if i+1 < len(found) && found[i+1].schema == table.schema {
			inSchema = append(inSchema, found[i+1])
		}
		all = append(all, newTables(inSchema))
	}
	return all, nil
}

// catalogEntry is a row of findSQL.
type catalogEntry struct {
	schema       string
	quotedSchema string
	role         string
	name         string
	mayUseSchema bool
	mayRead      bool
}

func readCatalog(ctx context.Context, conn *pgconn.PgConn) ([]catalogEntry, error) {
	// A transaction that is already open may go on to change a job, so it must not become read-only.
	const idle = 'I'
	sql := findSQL
	if conn.TxStatus() == idle {
		sql = safesql.ReadOnly + sql
	}

	result, err := safesql.Query(ctx, conn, sql)
	if err != nil {
		return nil, err
	}

	var entries []catalogEntry
	for _, row := range result.Rows {
		if len(row) != 6 {
			continue
		}
		entries = append(entries, catalogEntry{
			schema:       string(row[0]),
			quotedSchema: string(row[1]),
			role:         string(row[2]),
			name:         string(row[3]),
			mayUseSchema: isTrue(row[4]),
			mayRead:      isTrue(row[5]),
		})
	}
	return entries, nil
}

func isTrue(value []byte) bool {
	return string(value) == "t"
}

// newTables takes the table of due times, and then the table of attempts if the schema has one.
func newTables(inSchema []catalogEntry) Tables {
	first := inSchema[0]
	t := Tables{
		Schema:   first.schema,
		DueTimes: first.quotedSchema + "." + DueTimes,
		Role:     first.role,
		Grant:    grantsToRead(inSchema),
	}

	if len(inSchema) > 1 {
		t.Attempts = first.quotedSchema + "." + Attempts
	}
	return t
}

func grantsToRead(inSchema []catalogEntry) string {
	first := inSchema[0]

	var grants []string
	if !first.mayUseSchema {
		grants = append(grants, fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s", first.quotedSchema, first.role))
	}

	var unreadable []string
	for _, table := range inSchema {
		if !table.mayRead {
			unreadable = append(unreadable, table.quotedSchema+"."+table.name)
		}
	}
	if len(unreadable) > 0 {
		grants = append(grants, fmt.Sprintf("GRANT SELECT ON %s TO %s", strings.Join(unreadable, ", "), first.role))
	}
	return strings.Join(grants, "; ")
}

// Find returns the tables of one schema. An empty schema means the only one that has them. If several have, the error
// names them.
func Find(ctx context.Context, conn *pgconn.PgConn, schema string) (Tables, error) {
	all, err := FindAll(ctx, conn)
	if err != nil {
		return Tables{}, err
	}
	if schema != "" {
		all = slices.DeleteFunc(all, func(t Tables) bool { return t.Schema != schema })
	}

	switch len(all) {
	case 0:
		return Tables{}, ErrNoTable
	case 1:
		return all[0], nil
	default:
		return Tables{}, fmt.Errorf("%w: %s", ErrSeveralSchemas, quotedSchemas(all))
	}
}

func quotedSchemas(all []Tables) string {
	var quoted []string
	for _, t := range all {
		quoted = append(quoted, strings.TrimSuffix(t.DueTimes, "."+DueTimes))
	}
	return strings.Join(quoted, ", ")
}

// IsElection reports whether stored is the key of the election that a user has given by its name or key. An empty
// wanted matches all.
func IsElection(stored, wanted string) bool {
	if wanted == "" {
		return true
	}

	// The status page gives the default election this name.
	if wanted == "background-leader" && stored == lockkey.BackgroundLeader().String() {
		return true
	}

	named, err := lockkey.Named(strings.TrimPrefix(wanted, "background-leader/"))
	if err == nil && stored == named.String() {
		return true
	}

	key, err := lockkey.Parse(wanted)
	return err == nil && stored == key.String()
}
