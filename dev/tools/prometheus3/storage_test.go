package prometheus3

import (
	"context"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"
)

// countingStorage counts the series that queries read. It is not safe for concurrent use.
type countingStorage struct {
	storage.Queryable
	series int
}

func (c *countingStorage) Querier(from, to int64) (storage.Querier, error) {
	querier, err := c.Queryable.Querier(from, to)

	return countingQuerier{querier, &c.series}, err
}

type countingQuerier struct {
	storage.Querier
	series *int
}

func (q countingQuerier) Select(
	ctx context.Context, sorted bool, hints *storage.SelectHints, matchers ...*labels.Matcher,
) storage.SeriesSet {
	return countingSet{q.Querier.Select(ctx, sorted, hints, matchers...), q.series}
}

type countingSet struct {
	storage.SeriesSet
	series *int
}

func (s countingSet) Next() bool {
	found := s.SeriesSet.Next()
	if found {
		*s.series++
	}

	return found
}
