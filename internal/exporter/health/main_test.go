package health_test

import (
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/cleanenv"
)

func TestMain(m *testing.M) { cleanenv.Main(m) }
