package main

import (
	"os"
	"os/exec"
	"path/filepath"

	"github.com/plexsphere/leader-exporter/dev/pgexporter"
)

// Two versions are measured. That of Debian 12 keeps its connection, whereas the newer one logs in for each scrape.
const (
	postgresExporter      = "Debian's postgres_exporter"
	newerPostgresExporter = "postgres_exporter " + newerVersion
	newerVersion          = "0.19.0"
	newerPackage          = "github.com/prometheus-community/postgres_exporter/cmd/postgres_exporter@v" + newerVersion
)

// postgresExporterCommand returns the command for one of the versions, with lockQuery as its only metric.
func (b *bench) postgresExporterCommand(name, dsn, address string) (*exec.Cmd, error) {
	program := pgexporter.Debian
	if name == newerPostgresExporter {
		program = filepath.Join(b.folder, "postgres_exporter")
	}
	file := filepath.Join(b.folder, "postgres_exporter.yml")
	text := "leader:\n  query: |\n" + indented(lockQuery) + "\n  metrics:\n"
	for _, label := range []string{"datname", "pid", "application_name", "client_addr"} {
		text += "  - " + label + ": {usage: LABEL, description: Label of the leader.}\n"
	}
	text += "  - holders: {usage: GAUGE, description: Current leader.}\n"
	cmd := exec.Command(program, append(pgexporter.NoCollectors(program), pgexporter.NoSettings(program),
		"--disable-default-metrics", "--extend.query-path="+file, "--web.listen-address="+address)...)
	cmd.Env = append(os.Environ(), "DATA_SOURCE_NAME="+dsn)
	return cmd, os.WriteFile(file, []byte(text), 0o600)
}
