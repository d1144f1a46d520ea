package locklist

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestLoginsThatHangDelayOnlyTheirAddressAndOnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, begin := logins{turns: make(map[address]chan struct{})}, time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for range maxLogins {
			l.await(ctx, address{"hangs", 5432})
		}
		if l.await(ctx, address{"answers", 5432}); time.Since(begin) != 0 {
			t.Errorf("another address has waited for %v", time.Since(begin))
		}
		for range 50 {
			l.await(ctx, address{"hangs", 5432})()
		}
		if time.Since(begin) != time.Second {
			t.Errorf("the others have waited for %v, want the timeout", time.Since(begin))
		}
	})
}
