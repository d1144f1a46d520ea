// Command testgrafana checks the project's dashboards on a real Grafana server, and takes pictures of them.
//
// It opens each dashboard in two themes and three widths. It waits until each panel has received its own data. Then it
// looks for errors, and for mistakes that Grafana does not report, such as "0+" instead of a word. The pictures are
// written to .cache/grafana, or to LEADER_EXPORTER_ARTEFACTS. It also checks that the plugin's rule sees a leader.
//
// Set these environment variables: GRAFANA_URL, GRAFANA_USER (default: admin), GRAFANA_PASSWORD, LEADER_EXPORTER_URL
// and PROMETHEUS_URL. The Grafana server must be able to reach the last two, and must have the plugin and its rule.
// Without GRAFANA_URL, the program prints a message and exits with 0.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Getenv, "..", os.Stdout) // make runs it in dev
	stop()
	os.Exit(code)
}

// board is a dashboard file and the type of its data source.
type board struct {
	file, source string
}

// run runs the program and returns the exit code. root is the folder of the repository.
func run(ctx context.Context, env func(string) string, root string, out io.Writer) int {
	if env("GRAFANA_URL") == "" {
		fmt.Fprintln(out, "test-grafana: not run, because GRAFANA_URL is not set. The plugin and the dashboards were not "+
			"tested on a server.")
		return 0
	}
	if err := check(ctx, env, root, out); err != nil {
		fmt.Fprintf(out, "test-grafana: FAILED:\n%v\n", err)
		return 1
	}
	return 0
}

// check creates data sources and dashboards on the server, inspects them, and deletes everything it has created. The
// error lists all problems.
func check(ctx context.Context, env func(string) string, root string, out io.Writer) (err error) {
	for _, name := range []string{"GRAFANA_PASSWORD", "LEADER_EXPORTER_URL", "PROMETHEUS_URL"} {
		if env(name) == "" {
			err = errors.Join(err, fmt.Errorf("%s is not set", name))
		}
	}
	if err != nil {
		return err
	}
	server, err := newGrafana(env("GRAFANA_URL"), cmp.Or(env("GRAFANA_USER"), "admin"), env("GRAFANA_PASSWORD"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.DeleteAll(context.WithoutCancel(ctx))) }()
	if err := server.hasPlugin(ctx); err != nil {
		return err
	}
	sources := map[string]string{pluginID: env("LEADER_EXPORTER_URL"), "prometheus": env("PROMETHEUS_URL")}
	for kind, address := range sources {
		if err := server.addSource(ctx, kind, address); err != nil {
			return err
		}
	}
	folder := cmp.Or(env("LEADER_EXPORTER_ARTEFACTS"), filepath.Join(root, ".cache", "grafana"))
	return errors.Join(server.checkRule(ctx), inspect(ctx, server, root, folder, out))
}

// inspect checks the settings of the data source, and each dashboard in all variants. It saves the pictures in folder.
func inspect(ctx context.Context, server *grafana, root, folder string, out io.Writer) (wrong error) {
	b, err := openBrowser(ctx, server)
	if err != nil {
		return err
	}
	defer b.close()
	settings := server.Base.String() + "/connections/datasources/edit/" + prefix + pluginID
	if err := b.checkSettings(settings); err != nil {
		wrong = errors.Join(wrong, fmt.Errorf("settings of the data source: %w", err))
	}
	for _, file := range []board{
		{"dashboards/fleet.json", "prometheus"},
		{"dashboards/deployment.json", "prometheus"},
		{"grafana-plugin/dist/dashboards/leaders.json", pluginID},
	} {
		d, err := server.addBoard(ctx, filepath.Join(root, file.file), file.source)
		if err != nil {
			return errors.Join(wrong, err)
		}
		for _, v := range variants() {
			name := fmt.Sprintf("%s, %s, %d pixels", d.title, v.theme, v.width)
			if err := b.checkDashboard(d, v, folder); err != nil {
				wrong = errors.Join(wrong, fmt.Errorf("%s: %w", name, err))
				if errors.Is(err, errNotRendered) {
					break // the others would take as long
				}
				continue
			}
			fmt.Fprintf(out, "ok   %s\n", name)
		}
	}
	fmt.Fprintf(out, "The pictures are in %s.\n", folder)
	return wrong
}
