package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/plexsphere/leader-exporter/internal/demo/replica"
	"github.com/plexsphere/leader-exporter/internal/input"
)

// replicaOptions are the flags of the command replica.
type replicaOptions struct{ replica.Options }

func (o *replicaOptions) declare(flags *pflag.FlagSet) {
	o.DSN = input.Variable("PLEXSPHERE_DSN")
	flags.StringVar(&o.Name, "name", "plexsphere", "The application_name of the database sessions.")
	flags.StringVar(&o.Address, "web.listen-address", "127.0.0.1:0", "Address of /metrics and /readyz.")
	flags.DurationVar(&o.CheckInterval, "check-interval", 5*time.Second, "Time between two leadership checks.")
	flags.DurationVar(&o.LoopInterval, "loop-interval", 30*time.Second, "Time between two passes of a loop.")
	flags.DurationVar(&o.NonceTTL, "sse-nonce-ttl", 0, "Time between two passes of the loop sse-nonce-sweep. "+
		"Default: PLEXSPHERE_SSE_NONCE_TTL, or --loop-interval.")
	flags.IntVar(&o.Restarts, "worker-restarts", 10, "Restart budget of a worker: how often it may be restarted within "+
		"ten minutes. The period is longer if the waits between the restarts do not fit.")
	flags.DurationVar(&o.MinBackoff, "worker-backoff", time.Second,
		"Wait before a worker's first restart. It doubles with each further restart.")
	flags.DurationVar(&o.MaxBackoff, "worker-max-backoff", 0,
		"Longest wait before a restart. Default: a minute, or --worker-backoff if that is longer.")
	flags.BoolVar(&o.StepDownExhausted, "step-down-when-exhausted", false,
		"If a worker has used up its restarts, give up leadership for two check intervals, and retry it each minute.")
	flags.DurationVar(&o.Cooldown, "cooldown", 10*time.Minute,
		"How long the replica does not try to lead after it has received SIGTERM.")
	flags.DurationVar(&o.BootTimeout, "boot-timeout", 2*time.Minute,
		"Time limit for creating the tables, and for each boot pass.")
	flags.StringToStringVar(&o.Faults, "break", nil, "Make a loop fail, to see its probe, metrics and alerts: "+
		"`LOOP=WAY`, where WAY is error, panic, goexit, hang, or exit. Can be repeated.")
	flags.Lookup("break").DefValue = "" // hides "(default [])" in the help
}

func (o *replicaOptions) validate() (err error) {
	const least, nonceTTL = time.Millisecond, "PLEXSPHERE_SSE_NONCE_TTL"
	if text := input.Variable(nonceTTL); text != "" && o.NonceTTL == 0 {
		if o.NonceTTL, err = time.ParseDuration(text); err != nil {
			return fmt.Errorf("%s=%s: want a duration such as 5s", nonceTTL, text)
		}
	}
	err = errors.Join(
		atLeast(least, "check-interval", o.CheckInterval), atLeast(least, "loop-interval", o.LoopInterval),
		atLeast(least, "worker-backoff", o.MinBackoff), atLeast(least, "boot-timeout", o.BootTimeout),
		atLeast(0, "sse-nonce-ttl ("+nonceTTL+")", o.NonceTTL), atLeast(0, "cooldown", o.Cooldown),
	)
	if o.MaxBackoff != 0 {
		err = errors.Join(err, atLeast(o.MinBackoff, "worker-max-backoff", o.MaxBackoff))
	}
	if o.Restarts < 0 {
		err = errors.Join(err, fmt.Errorf("--worker-restarts=%d: want 0 or more", o.Restarts))
	}
	if o.Restarts == 0 {
		o.Restarts = -1 // package worker takes 0 for its default
	}
	for loop, way := range o.Faults {
		if _, known := replica.Faults()[way]; !known {
			err = errors.Join(err, fmt.Errorf("--break=%s=%s: want error, panic, goexit, hang, or exit", loop, way))
		}
	}
	return err
}
