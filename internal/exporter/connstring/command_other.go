//go:build !unix

package connstring

import "os/exec"

// killGroup does nothing: the end of the context kills only the command itself.
func killGroup(*exec.Cmd) {}
