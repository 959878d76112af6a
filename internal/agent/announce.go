package agent

import (
	"context"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/strongroom/strongroom/internal/agent/watch"
)

// A change is verified within 100 ms of its notification. The verification itself takes about 30 ms.
const (
	// gather is how long the agent collects notifications that belong together: both the kernel and systemd announce a mount.
	gather = 20 * time.Millisecond
	// Constant notifications must not cost more than the periodic verification every ten seconds.
	burst      = 4
	burstEvery = 5 * time.Second
	// Each second that a verification takes beyond slowVerification holds notifications back for restFactor seconds, so
	// that a slow machine has time for its server. They are verified after one interval at the latest.
	slowVerification = time.Second
	restFactor       = 5
)

// announcements are the change notifications since the last verification.
type announcements struct {
	events  chan watch.Source
	sources []string       // before and during the last verification
	missed  []watch.Source // during the last verification, which may have read the old state
	limiter *rate.Limiter
	rested  time.Time // before which no notification causes a verification
}

func newAnnouncements() announcements {
	return announcements{events: make(chan watch.Source, 16), limiter: rate.NewLimiter(rate.Every(burstEvery), burst)}
}

// listen receives change notifications until the context ends.
func (a *Agent) listen(ctx context.Context) {
	if a.Watch == nil {
		return
	}
	a.tasks.Go(func() {
		a.Watch(ctx, watch.Listener{
			Changed: func(s watch.Source) {
				a.Exporter.Announced(string(s))
				select {
				case a.events <- s:
				default: // a verification is due anyway
				}
			},
			Listening: func(s watch.Source, yes bool) { a.Exporter.SetListening(string(s), yes) },
		})
	})
}

// note adds a notification. For the first one since the last verification it returns when the next verification is due.
func (n *announcements) note(s watch.Source) (wait time.Duration, first bool) {
	first = len(n.sources) == 0
	if first {
		wait = max(gather, n.limiter.Reserve().Delay(), time.Until(n.rested))
	}
	n.add(s)
	return wait, first
}

func (n *announcements) add(s watch.Source) {
	if !slices.Contains(n.sources, string(s)) {
		n.sources = append(n.sources, string(s))
		slices.Sort(n.sources)
	}
}

// restAfter is called at the end of a verification.
func (n *announcements) restAfter(took time.Duration) {
	n.rested = time.Now().Add(restFactor * (took - slowVerification))
}

// drain takes the notifications that came during a verification, which may or may not have seen the change.
func (n *announcements) drain() {
	for {
		select {
		case s := <-n.events:
			n.missed = append(n.missed, s)
			n.add(s)
		default:
			return
		}
	}
}

// reset starts over after a verification. It returns the notifications that need another one.
func (n *announcements) reset() (missed []watch.Source) {
	missed = n.missed
	n.sources, n.missed = nil, nil
	return missed
}
