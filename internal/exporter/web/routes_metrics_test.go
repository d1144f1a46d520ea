package web_test

import (
	"strings"
	"testing"
)

func TestMetricsIncludeThoseOfEveryGoProgram(t *testing.T) {
	body := newRig(t).get("/metrics").Body.String()
	for _, name := range []string{"go_goroutines", "go_memstats_alloc_bytes", "process_virtual_memory_max_bytes"} {
		if !strings.Contains(body, "\n"+name+" ") {
			t.Errorf("%s is missing", name)
		}
	}
}
