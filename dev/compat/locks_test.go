//go:build long

package compat_test

import (
	"encoding/json"
	"strings"
	"testing"
)

// checkLocks requires that the command locks prints each field of the baseline, with the same type.
func checkLocks(t *testing.T) {
	var printed any
	must(t, json.Unmarshal([]byte(run(t, ".", "leader-exporter", "locks", "--output=json")), &printed))
	fields := map[string]bool{}
	addFields(fields, "", printed)
	for _, field := range listed(t, "locks.txt") {
		if !fields[field] {
			t.Errorf("%s is gone", field)
		}
	}
}

// addFields adds a line such as "locks.[].key string" for the value, and for each value in it.
func addFields(fields map[string]bool, path string, value any) {
	var kind string
	switch value := value.(type) {
	case map[string]any:
		kind = "object"
		for name, field := range value {
			addFields(fields, path+"."+name, field)
		}
	case []any:
		kind = "array"
		for _, item := range value {
			addFields(fields, path+".[]", item)
		}
	case string:
		kind = "string"
	case float64:
		kind = "number"
	case bool:
		kind = "boolean"
	}
	fields[strings.TrimPrefix(path, ".")+" "+kind] = true
}
