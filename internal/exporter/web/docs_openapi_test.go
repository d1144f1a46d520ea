package web_test

import (
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

func TestOpenAPIFileIsTheOneThatIsServed(t *testing.T) {
	const header = "# Made from internal/exporter/web/openapi.yaml by make generate. DO NOT EDIT.\n"
	golden.Require(t, "../../../../api/openapi.yaml", header+newRig(t).get("/api/v1/openapi.yaml").Body.String())
}
