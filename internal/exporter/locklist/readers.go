package locklist

import (
	"cmp"
	"sync"
)

// readers keeps one session open for each server. Many targets can lead to one, and would otherwise take its last
// connections while another server is slow to answer.
type readers struct {
	mu       sync.Mutex
	byServer map[string]*session
}

// offer closes the session, or the one that it replaces. A session whose server is unknown stays.
func (r *readers) offer(s *session) {
	spare := r.choose(s)
	if spare != nil {
		spare.close()
	}
}

func (r *readers) choose(s *session) (spare *session) {
	r.mu.Lock()
	defer r.mu.Unlock()

	other := r.byServer[s.server]
	if other != nil && betterReader(other, s) < 0 {
		return s
	}

	if s.server != "" {
		r.byServer[s.server] = s
	}
	return other
}

// betterReader puts the sessions first whose role sees all others, and else keeps the order of the targets.
func betterReader(a, b *session) int {
	switch {
	case a.SeesAll == b.SeesAll:
		return cmp.Compare(a.index, b.index)
	case a.SeesAll:
		return -1
	default:
		return 1
	}
}
