package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"
)

// measureLoss measures how soon the exporter notices that the leader has given up its lock, while another session holds
// many locks.
func measureLoss(ctx context.Context, b *bench) error {
	for _, locks := range []int{0, b.plan.manyLocks} {
		if err := b.losses(ctx, locks); err != nil {
			return fmt.Errorf("%d locks: %w", locks, err)
		}
	}
	return nil
}

// losses lets the leader give up the lock several times, each at a random moment between two polls.
func (b *bench) losses(ctx context.Context, locks int) error {
	bed, err := b.newTestbed(ctx, ours, locks, b.plan.lossPoll)
	if err != nil {
		return err
	}
	defer bed.close(context.WithoutCancel(ctx))
	client := newScraper()
	awaitLeader := func(want bool) error {
		return eventually(ctx, fmt.Sprint("the exporter shows a leader: ", want), func() bool {
			_, page, err := client.scrape(ctx, bed.url)
			return err == nil && strings.Contains(page, leaderSample(ours)) == want
		})
	}
	count := b.plan.losses
	if locks > 0 {
		count = b.plan.rounds // it takes a minute to find the next leader
	}
	var took samples
	for n := range count {
		if err := cmp.Or(awaitLeader(true), pause(ctx, bed.every+moment(bed.every, n, count))); err != nil {
			return err
		}
		begin := time.Now()
		if _, err := bed.leader.Exec(ctx, "SELECT pg_advisory_unlock_all()"); err != nil {
			return err
		}
		if err := awaitLeader(false); err != nil {
			return err
		}
		took = append(took, time.Since(begin).Seconds())
		if err := bed.lead(ctx); err != nil {
			return err
		}
	}
	err = b.add(row{
		what: fmt.Sprintf("Until a lost leader is noticed, %d locks", locks), unit: "s", ours: took, maxValue: 2,
	})
	if err != nil || locks == 0 {
		return err
	}
	if err := awaitLeader(true); err != nil {
		return err
	}
	return b.addShare(ctx, bed, locks)
}

// addShare measures the percentage of time that polls take, from one reading of pg_locks to the next. Such a period
// contains only complete ones. It skips the period after the change of leader.
func (b *bench) addShare(ctx context.Context, bed *testbed, locks int) error {
	client := newScraper()
	var earlier, now polls
	for range 3 {
		earlier = now
		if err := eventually(ctx, "the exporter reads pg_locks", func() bool {
			_, page, err := client.scrape(ctx, bed.url)
			if err == nil {
				now, err = pollsOn(page)
			}
			return err == nil && now.end > earlier.end
		}); err != nil {
			return err
		}
	}
	return b.add(row{
		what: fmt.Sprintf("Share of the server's time for polls, %d locks", locks), unit: "%",
		ours: samples{now.shareSince(earlier)}, maxValue: 4, // the exporter aims at 2, so one period is often above that
	})
}
