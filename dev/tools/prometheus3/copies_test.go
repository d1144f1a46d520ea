package prometheus3

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"
)

// copies shows the one deployment of a storage under many names. Each copy decodes the real chunks again. The series
// that the rules write are not copied.
func copies(one storage.Queryable, size int) storage.Queryable {
	names := make([]string, size)
	for n := range names {
		names[n] = fmt.Sprint("d", n)
	}

	return storage.QueryableFunc(func(from, to int64) (storage.Querier, error) {
		querier, err := one.Querier(from, to)

		return copyingQuerier{querier, names}, err
	})
}

type copyingQuerier struct {
	storage.Querier
	names []string
}

func (q copyingQuerier) Select(
	ctx context.Context, sorted bool, hints *storage.SelectHints, matchers ...*labels.Matcher,
) storage.SeriesSet {
	if slices.ContainsFunc(matchers, selectsOutputOfRules) {
		return q.Querier.Select(ctx, sorted, hints, matchers...)
	}

	names := q.names
	var others []*labels.Matcher
	for _, m := range matchers {
		if m.Name == "deployment" && m.Type == labels.MatchEqual {
			names = []string{m.Value}
		} else {
			others = append(others, m)
		}
	}

	var found []storage.Series
	originals := q.Querier.Select(ctx, sorted, hints, others...)
	for originals.Next() {
		original := originals.At()
		builder := labels.NewBuilder(original.Labels())
		for _, name := range names {
			found = append(found, &storage.SeriesEntry{
				Lset: builder.Set("deployment", name).Labels(), SampleIteratorFn: original.Iterator,
			})
		}
	}
	if err := originals.Err(); err != nil {
		return storage.ErrSeriesSet(err)
	}

	return &seriesSet{rest: found}
}

func selectsOutputOfRules(m *labels.Matcher) bool {
	return m.Name == "__name__" && (m.Value == "ALERTS" || strings.Contains(m.Value, ":"))
}
