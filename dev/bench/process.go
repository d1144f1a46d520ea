package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// cpuOf returns the CPU time of a process: the user and system time of its running threads (see schedstat in proc(5)).
// Threads that have ended are not included, but Go programs and PostgreSQL backends keep theirs.
func cpuOf(pid int) (used time.Duration, err error) {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	if err != nil {
		return 0, err
	}
	for _, thread := range threads {
		text, err := os.ReadFile(thread)
		if errors.Is(err, fs.ErrNotExist) || err == nil && len(text) == 0 {
			continue // the thread has ended
		} else if err != nil {
			return 0, err
		}
		ran, err := strconv.ParseInt(strings.Fields(string(text))[0], 10, 64)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", thread, err)
		}
		used += time.Duration(ran)
	}
	if used == 0 {
		return 0, fmt.Errorf("process %d has not run, or is gone", pid)
	}
	return used, nil
}

// cpuOfServer returns the CPU time of a PostgreSQL server: of its running processes, and of those that have ended, such
// as closed connections. The kernel counts the latter in hundredths of a second.
func cpuOfServer(postmaster int) (running, ended time.Duration, err error) {
	if running, err = cpuOf(postmaster); err != nil {
		return 0, 0, err
	}
	stat, err := statOf(postmaster)
	if err != nil {
		return 0, 0, err
	}
	for _, field := range stat[15:17] { // cutime and cstime
		ticks, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return 0, 0, err
		}
		ended += time.Duration(ticks) * 10 * time.Millisecond // USER_HZ is 100 on every Linux
	}
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", postmaster, postmaster))
	if err != nil {
		return 0, 0, err
	}
	for child := range strings.FieldsSeq(string(children)) {
		pid, err := strconv.Atoi(child)
		if err != nil {
			return 0, 0, err
		}
		if ran, err := cpuOf(pid); err == nil { // skip a child that has ended
			running += ran
		}
	}
	return running, ended, nil
}

// statOf returns the fields of /proc/PID/stat. Field n of proc(5) has the index n-1; the first two fields are empty.
func statOf(pid int) ([]string, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return nil, err
	}
	_, afterName, _ := strings.CutLast(string(text), ")") // the program name can contain spaces and parentheses
	return append([]string{"", ""}, strings.Fields(afterName)...), nil
}

// parentOf returns the process ID of the parent.
func parentOf(pid int) (int, error) {
	stat, err := statOf(pid)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(stat[3])
}

// peakMiB returns the peak resident memory of a process.
func peakMiB(pid int) (float64, error) {
	const line = "VmHWM"
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for l := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(l, line+":"); ok {
			kib, err := strconv.ParseFloat(strings.TrimSuffix(strings.TrimSpace(value), " kB"), 64)
			return kib / 1024, err
		}
	}
	return 0, fmt.Errorf("process %d has no %s", pid, line)
}
