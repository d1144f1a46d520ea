// Package pgexporter knows the flags of postgres_exporter, which differ between its versions.
package pgexporter

import (
	"os/exec"
	"regexp"
	"strings"
)

// Debian is the name of Debian's build.
const Debian = "prometheus-postgres-exporter"

// NoSettings returns the flag with which the program leaves out the server's settings. Version 0.20 replaced it.
func NoSettings(program string) string {
	if strings.Contains(help(program), "disable-settings-metrics") {
		return "--disable-settings-metrics"
	}
	return "--no-collector.settings"
}

var enabledCollector = regexp.MustCompile(`Enable the (\w+) collector \(default: enabled\)`)

// NoCollectors returns the flags that switch off the program's other collectors.
func NoCollectors(program string) (flags []string) {
	for _, match := range enabledCollector.FindAllStringSubmatch(help(program), -1) {
		if match[1] != "settings" { // a flag may stand only once
			flags = append(flags, "--no-collector."+match[1])
		}
	}
	return flags
}

// help returns the program's help in one line.
func help(program string) string {
	text, _ := exec.Command(program, "--help").CombinedOutput() // its start reports an error
	return strings.Join(strings.Fields(string(text)), " ")
}
