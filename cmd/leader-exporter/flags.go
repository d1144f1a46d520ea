package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/common/promslog"
	toolkit "github.com/prometheus/exporter-toolkit/web"
	"github.com/spf13/cobra"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// declareFlags declares the global flags. [commandHelps] says which commands they affect.
func (p *program) declareFlags(root *cobra.Command) {
	flags := root.PersistentFlags()
	flags.StringVar(&p.targets.File, "config.file", "", "YAML `file` that lists the servers (targets) and their locks.")
	flags.BoolVar(&p.configCheck, "config.check", false, "Validate the configuration and exit.")
	flags.Var((*duration)(&p.targets.PollInterval), "poll.interval", fmt.Sprintf("Time between two polls of a server. "+
		"Default: poll_interval in --config.file, or %v.", lockwatch.DefaultPollInterval))
	flags.Var((*duration)(&p.targets.PollTimeout), "poll.timeout", fmt.Sprintf("Time that one poll may take, including "+
		"the connection. Default: poll_timeout in --config.file, or %v.", lockwatch.DefaultPollTimeout))
	flags.Float64Var(&p.targets.MaxDutyCycle, "poll.max-duty-cycle", lockwatch.DefaultMaxDutyCycle,
		"Largest fraction of time that PostgreSQL may spend on reading pg_locks. 0.02 is 2 %.")
	flags.StringVar(&p.history.Path, "history.path", "",
		"The `file` for the history of leaders. Without a file, the history is lost when the exporter stops.")
	p.history.Retention = 90 * 24 * time.Hour
	flags.Var((*model.Duration)(&p.history.Retention), "history.retention", "How long the history keeps a past leader.")

	p.web.FlagConfig = &toolkit.FlagConfig{
		WebListenAddresses: flags.StringArray("web.listen-address", []string{":18861"},
			"The `address` to listen on, such as :18861, [::1]:18861 or vsock://:18861. You can repeat the flag."),
		WebConfigFile: flags.String("web.config.file", "", "The `file` that enables TLS or authentication. See: "+
			"https://github.com/prometheus/exporter-toolkit/blob/master/docs/web-configuration.md"),
		WebSystemdSocket: flags.Bool("web.systemd-socket", false,
			"Listen on a socket that systemd passes, in place of --web.listen-address."),
	}
	flags.StringVar(&p.web.ProbeAddress, "web.probe-address", "", "The `address` that serves only /-/healthy and "+
		"/-/ready, without the TLS and passwords of --web.config.file, for health checks that have no credentials.")
	flags.BoolVar(&p.lifecycle, "web.enable-lifecycle", false,
		"Allow POST /-/reload, which reloads the configuration as SIGHUP does.")
	flags.BoolVar(&p.pprof, "web.enable-pprof", false, "Serve profiles of this process below /debug/pprof/.")

	p.log.Level, p.log.Format = promslog.NewLevel(), promslog.NewFormat()
	flags.Func("log.level", "Only log messages with this `severity` or above: debug, info, warn or error. Default: info.",
		p.log.Level.Set)
	flags.Func("log.format", "The `format` of log messages: logfmt or json. Default: logfmt.", p.log.Format.Set)
	complete(root, "log.level", promslog.LevelFlagOptions)
	complete(root, "log.format", promslog.FormatFlagOptions)
}

// declareOutput declares --output, which is either json or the default.
func (p *program) declareOutput(cmd *cobra.Command, standard string) {
	formats := []string{standard, "json"}
	usage := fmt.Sprintf("Output `format`: %s or json. Default: %s.", standard, standard)
	cmd.Flags().Func("output", usage, func(format string) error {
		if !slices.Contains(formats, format) {
			return fmt.Errorf("want %s or json", standard)
		}
		p.output = format
		return nil
	})
	complete(cmd, "output", formats)
}

// complete makes the shell complete the values of a flag.
func complete(cmd *cobra.Command, flag string, values []string) {
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}

// duration implements [pflag.Value] for durations of at least 1 ms.
type duration time.Duration

// Set implements [pflag.Value].
func (d *duration) Set(text string) error {
	value, err := time.ParseDuration(text)
	if err != nil {
		return errors.New("want a duration such as 5s")
	}
	if value < time.Millisecond {
		return errors.New("want at least 1ms")
	}
	*d = duration(value)
	return nil
}

// String implements [pflag.Value]. The help has no default for these flags.
func (d *duration) String() string { return "" }

// Type implements [pflag.Value].
func (d *duration) Type() string { return "duration" }

// durationOrZero is like duration, but also accepts 0s.
type durationOrZero struct{ *duration }

// Set implements [pflag.Value].
func (d durationOrZero) Set(text string) error {
	if value, err := time.ParseDuration(text); err == nil && value == 0 {
		*d.duration = 0
		return nil
	}
	return d.duration.Set(text)
}
