package doctor

import (
	"testing"

	"github.com/prometheus/common/model"
)

func TestIndexTellsApartLabelsThatJoinToTheSameText(t *testing.T) {
	all := []model.LabelSet{{"a": "shop", "b": "eu", "ab": "x"}, {"a": "shopeu", "ab": "x"}}
	x := newIndex(all, func(labels model.LabelSet) model.LabelSet { return labels })

	for _, labels := range all {
		if got := x.sharing(labels, "a", "b"); len(got) != 1 || !got[0].Equal(labels) {
			t.Errorf("%v shares a and b with %v, want only itself", labels, got)
		}
	}
	if got := x.sharing(all[0], "ab"); len(got) != 2 {
		t.Errorf("%v share ab, want both", got)
	}
}
