package main

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/prometheus/common/version"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/plexsphere/leader-exporter/internal/cli"
)

// newManual returns the hidden command that prints the manual page of the packages.
func newManual() *cobra.Command {
	return &cobra.Command{Use: "manual", Hidden: true, Run: func(cmd *cobra.Command, _ []string) {
		root := cmd.Root()
		var page strings.Builder
		fmt.Fprintf(&page, ".TH LEADER-EXPORTER 1 \"\" \"leader-exporter %s\"\n.SH NAME\nleader-exporter - %s\n"+
			".SH SYNOPSIS\n.B %s\n.SH DESCRIPTION\n%s\n.SH COMMANDS\n", version.Version, root.Short, root.UseLine(), root.Long)
		page.WriteString(manualCommands(root, ""))
		fmt.Fprintf(&page, ".SH OPTIONS\n%s", manualFlags(root.PersistentFlags()))
		fmt.Fprint(cmd.OutOrStdout(), strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(page.String()))
	}}
}

// manualCommands formats the commands below parent, and theirs. The name of each follows the prefix.
func manualCommands(parent *cobra.Command, prefix string) (text string) {
	for _, sub := range parent.Commands() {
		if sub.IsAvailableCommand() {
			text += fmt.Sprintf(".SS %s%s\n%s\n%s", prefix, sub.Use, sub.Short, manualFlags(sub.LocalNonPersistentFlags()))
			text += manualCommands(sub, prefix+sub.Name()+" ")
		}
	}
	return text
}

// manualFlags formats flags for a manual page: each line of the help becomes a paragraph.
func manualFlags(flags *pflag.FlagSet) string {
	return regexp.MustCompile(`(?m)^ +(.*?) {3,}(.*)`).ReplaceAllString(cli.FlagUsages(flags, 0), ".TP\n.B $1\n$2")
}
