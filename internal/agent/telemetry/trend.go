package telemetry

import (
	"slices"
	"sync"
	"time"
)

const (
	trendWindow = 6 * time.Hour
	trendStep   = 10 * time.Minute
	// trendMinimum keeps the arrival of the database on a new node from counting as a trend.
	trendMinimum = time.Hour
)

// trend remembers the free space of a file system, as the scrapes have seen it.
type trend struct {
	mu      sync.Mutex
	samples []spaceSample // the oldest first
}

type spaceSample struct {
	at        time.Time
	available float64
}

func (t *trend) add(now time.Time, f Filesystem) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.samples = slices.DeleteFunc(t.samples, func(s spaceSample) bool { return now.Sub(s.at) > trendWindow })
	isDue := len(t.samples) == 0 || now.Sub(t.samples[len(t.samples)-1].at) >= trendStep
	if isDue && f.Size > 0 {
		t.samples = append(t.samples, spaceSample{now, float64(f.Available)})
	}
}

// fillsWithin extends the line from the oldest sample to the present space.
func (t *trend) fillsWithin(period time.Duration, now time.Time, f Filesystem) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.samples) == 0 || now.Sub(t.samples[0].at) < trendMinimum {
		return false
	}
	first := t.samples[0]
	bytesPerSecond := (first.available - float64(f.Available)) / now.Sub(first.at).Seconds()
	return bytesPerSecond*period.Seconds() > float64(f.Available)
}
