package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// This alternative keeps its connection, and prepares its query. The commit is of version 0.24.8.
const (
	burningExporter = "burningalchemist's sql_exporter"
	burningPackage  = "github.com/burningalchemist/sql_exporter/cmd/sql_exporter@v0.0.0-20260928100718-e19ac2aef3d7"
)

const burningConfig = `target: {data_source_name: %q, collectors: [leader]}
collectors:
- collector_name: leader
  metrics:
  - metric_name: leader_holders
    type: gauge
    help: Current leader.
    key_labels: [datname, pid, application_name, client_addr]
    values: [holders]
    query: %q
`

// burningExporterCommand returns the command for that exporter, with lockQuery as its only metric.
func (b *bench) burningExporterCommand(bed *testbed, address string) (*exec.Cmd, error) {
	file := filepath.Join(b.folder, fmt.Sprintf("sql_exporter-%d.yml", bed.server.Port()))
	cmd := exec.Command(filepath.Join(b.folder, "sql_exporter"), "-config.file="+file, "-web.listen-address="+address)

	return cmd, os.WriteFile(file, fmt.Appendf(nil, burningConfig, bed.server.DSN("postgres"), lockQuery), 0o600)
}
