package doctor

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// forest grows random routes, with a receiver for each.
type forest struct {
	*rand.Rand
	receivers []any
}

func (f *forest) pick(values ...string) string { return values[f.IntN(len(values))] }
func (f *forest) name() string                 { return f.pick("a", "b", "c") }
func (f *forest) value() string                { return f.pick("x", "xy", "y", `ü, "z"`) }
func (f *forest) pattern() string              { return f.pick("x", "x|y", ".*", ".+", `\w{2}`, "^y$") }

func (f *forest) tree(depth int) map[string]any {
	node := map[string]any{"continue": f.IntN(3) == 0}
	if f.IntN(4) > 0 {
		node["receiver"] = fmt.Sprint("r", len(f.receivers))
		f.receivers = append(f.receivers, map[string]any{"name": node["receiver"]})
	}

	var matchers []string
	for range f.IntN(3) {
		switch f.IntN(4) {
		case 0:
			node["match"] = map[string]string{f.name(): f.value()}
		case 1:
			node["match_re"] = map[string]string{f.name(): f.pattern()}
		case 2:
			matchers = append(matchers, fmt.Sprintf("%s %s %q", f.name(), f.pick("=", "!="), f.pick("", f.value())))
		case 3:
			matchers = append(matchers, fmt.Sprintf("{%s%s%q}", f.name(), f.pick("=~", "!~"), f.pattern()))
		}
	}
	node["matchers"] = matchers

	var children []any
	for range depth {
		children = append(children, f.tree(f.IntN(depth)))
	}
	node["routes"] = children

	return node
}

// Each alert passes all trees, so that few runs of amtool try many.
func TestRoutesEndWhereAmtoolSays(t *testing.T) {
	t.Parallel()
	f := forest{Rand: rand.New(rand.NewPCG(1, 2)), receivers: []any{map[string]any{"name": "root"}}}

	var trees []any
	for range 50 {
		trees = append(trees, map[string]any{"continue": true, "routes": f.tree(4)["routes"]})
	}

	config, err := yaml.Marshal(map[string]any{
		"route": map[string]any{"receiver": "root", "routes": trees}, "receivers": f.receivers,
	})
	if err != nil {
		t.Fatal(err)
	}

	file := writeFile(t, string(config))
	r, err := readRouting(t.Context(), serverOf(rig.Alertmanager(t, string(config))))
	if err != nil {
		t.Fatal(err)
	}

	for range 12 {
		alert := model.LabelSet{}
		for range 3 {
			alert[model.LabelName(f.name())] = model.LabelValue(f.value())
		}

		var receivers []string
		for _, end := range r.Route.follow(alert) {
			receivers = append(receivers, end.Receiver)
		}

		args := []string{"config", "routes", "test", "--config.file=" + file}
		args = append(args, "--verify.receivers="+strings.Join(receivers, ","))
		for name, value := range alert {
			args = append(args, fmt.Sprintf("%s=%q", name, value))
		}

		if out, err := rig.Tool(t, "amtool", args...); err != nil {
			t.Errorf("%v goes to %v, but amtool says: %v\n%s", alert, receivers, err, out)
		}
	}
}
