// Command replica is a replica that the command proof builds in the source tree of the baseline. So it uses only what
// that commit exports.
//
// Its standard input has its settings as JSON. At the start of each term, it prints a line and reads the number of the
// term. It runs until its input ends.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/lockkey"
)

type settings struct {
	DSN, Schema       string
	Proxy             string // between the elector and the server
	Lock              int64
	Writers           int32
	Interval, Overrun time.Duration
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	var s settings
	input := json.NewDecoder(os.Stdin)
	if err := input.Decode(&s); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	elector, pool, err := s.connect(ctx)
	if err != nil {
		return err
	}
	numbers := make(chan int)
	go func() {
		defer stop()
		for number := 0; input.Decode(&number) == nil; {
			numbers <- number
		}
	}()
	go func() {
		for {
			term, cancel, err := elector.Wait(ctx)
			if err != nil {
				return
			}
			fmt.Fprintln(os.Stdout, "a term began")
			s.lead(term, elector, pool, <-numbers)
			cancel()
		}
	}()
	return elector.Run(ctx)
}

// connect returns the elector, and the pool of the writers.
func (s settings) connect(ctx context.Context) (*leader.Elector, *pgxpool.Pool, error) {
	config, err := pgxpool.ParseConfig(s.DSN)
	if err != nil {
		return nil, nil, err
	}
	config.MaxConns = s.Writers
	config.ConnConfig.RuntimeParams["search_path"] = s.Schema
	pool, err := pgxpool.NewWithConfig(ctx, config.Copy())
	if err != nil {
		return nil, nil, err
	}
	config.ConnConfig.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", s.Proxy)
	}
	lockPool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, nil, err
	}
	elector, err := leader.New(leader.Config{
		Pool: lockPool, CheckInterval: s.Interval, Key: lockkey.Bigint(s.Lock), Logger: slog.New(slog.DiscardHandler),
	})
	return elector, pool, err
}

// lead writes during the term. It goes on for a while afterwards, unless the replica leads again.
func (s settings) lead(term context.Context, elector *leader.Elector, pool *pgxpool.Pool, number int) {
	deaf := context.WithoutCancel(term)
	writing, stop := context.WithCancel(deaf)
	defer stop()
	for range s.Writers {
		go func() {
			for writing.Err() == nil {
				_ = leader.BeginFunc(deaf, pool, func(tx pgx.Tx) error { // a refused transaction is no error here
					_, err := tx.Exec(deaf, "INSERT INTO work VALUES ($1)", number)
					return err
				})
			}
		}()
	}
	<-term.Done()
	time.AfterFunc(s.Overrun, stop)
	if _, cancel, err := elector.Wait(writing); err == nil {
		cancel()
	}
}
