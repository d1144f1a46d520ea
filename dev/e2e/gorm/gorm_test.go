// Package gorm_test runs the function for GORM that docs/guard.md shows.
package gorm_test

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

func guardGORM(term context.Context, tx *gorm.DB) error {
	conn := tx.Statement.ConnPool
	for {
		switch c := conn.(type) {
		case *gorm.PreparedStmtTX: // with PrepareStmt
			conn = c.Tx
		case *sql.Tx:
			return leader.GuardSQL(term, c)
		default:
			return gorm.ErrInvalidTransaction
		}
	}
}

func TestOnlyTheLeaderCommits(t *testing.T) {
	for _, prepare := range []bool{false, true} {
		database := pgtest.Database(t)
		db, errOpen := gorm.Open(postgres.Open(database.DSN), &gorm.Config{PrepareStmt: prepare})
		elector, err := leader.New(leader.Config{Pool: database.Pool(t)})
		if err := errors.Join(errOpen, err); err != nil {
			t.Fatal(err)
		}
		go func() { _ = elector.Run(t.Context()) }()
		term, cancel, err := elector.Wait(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(cancel)
		create := func(table string) error {
			return db.Transaction(func(tx *gorm.DB) error {
				return errors.Join(tx.Exec("CREATE TABLE "+table+" ()").Error, guardGORM(context.WithoutCancel(term), tx))
			})
		}
		if err := errors.Join(create("early"), elector.StepDown(t.Context(), time.Hour)); err != nil {
			t.Errorf("PrepareStmt %v: %v", prepare, err)
		}
		err = create("late")
		if !errors.Is(err, leader.ErrLeadershipLost) || !db.Migrator().HasTable("early") || db.Migrator().HasTable("late") {
			t.Errorf("PrepareStmt %v: after the term: %v", prepare, err)
		}
	}
}
