package exporter_test

import (
	"testing"

	"github.com/plexsphere/leader-exporter/grafana-plugin/internal/cleanenv"
)

func TestMain(m *testing.M) { cleanenv.Main(m) }
