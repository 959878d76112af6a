package leases

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// longestWindow is how far back a forecast looks.
	longestWindow = 6 * time.Hour
	// shortTTL is the longest TTL whose expiries that window shows.
	shortTTL = 2 * time.Hour
	// sourcesPerPoint bounds the memory of a history.
	sourcesPerPoint = 100
)

// History is the recent samples of one term of an active server. The zero value is empty.
type History struct {
	last   Sample
	points window
}

// point is a sample, with the leases that were created since the one before it.
type point struct {
	time    time.Time
	count   int
	created Counters
}

// Add ignores a sample that it has seen. It starts anew after a failover or a restart, because the counters are those
// of one process, and after the clock was set back.
func (h *History) Add(s Sample) {
	if s.Time.Equal(h.last.Time) {
		return
	}
	if s.Term != h.last.Term || s.Time.Before(h.last.Time) {
		h.points = nil
	}
	created := increase(h.last.Created, s.Created)
	h.points = append(h.points, point{time: s.Time, count: s.Count, created: created})
	h.last = s
	if recent := h.points.last(longestWindow); recent != nil {
		h.points = recent
	}
}

// increase returns by how much the busiest counters have risen.
func increase(before, now Counters) Counters {
	risen := Counters{}
	for source, total := range now {
		if total > before[source] {
			risen[source] = total - before[source]
		} else if total < before[source] { // The server has dropped an idle counter, and has begun it again.
			risen[source] = total
		}
	}
	sources := slices.Collect(maps.Keys(risen))
	slices.SortFunc(sources, func(a, b Source) int { return cmp.Compare(risen[b], risen[a]) })
	busiest := Counters{}
	for _, source := range sources[:min(len(sources), sourcesPerPoint)] {
		busiest[source] = risen[source]
	}
	return busiest
}

// window is consecutive points, the oldest first.
type window []point

func (w window) start() time.Time { return w[0].time }
func (w window) end() time.Time   { return w[len(w)-1].time }

func (w window) length() time.Duration { return w.end().Sub(w.start()) }

// last returns the shortest end of w that covers the length and has two halves, or nil.
func (w window) last(length time.Duration) window {
	for i := len(w) - 3; i >= 0; i-- {
		if w[i:].length() >= length {
			return w[i:]
		}
	}
	return nil
}

// rate returns by how many leases a second the count has grown.
func (w window) rate() float64 {
	growth := w[len(w)-1].count - w[0].count
	return float64(growth) / w.length().Seconds()
}

// sustainedRate returns the rate of the slower half, so that a single step is no trend.
func (w window) sustainedRate() float64 {
	middle := len(w) / 2
	return min(w[:middle+1].rate(), w[middle:].rate())
}

func (w window) sources() map[Source]bool {
	all := map[Source]bool{}
	for _, p := range w[1:] {
		for source := range p.created {
			all[source] = true
		}
	}
	return all
}

// created returns how many leases a source has created between two offsets from the start of the window. It assumes
// an even rate between two points.
func (w window) created(source Source, from, to time.Duration) float64 {
	var sum float64
	for i := 1; i < len(w); i++ {
		begins := w[i-1].time.Sub(w.start())
		ends := w[i].time.Sub(w.start())
		overlap := min(ends, to) - max(begins, from)
		if overlap > 0 {
			share := float64(overlap) / float64(ends-begins)
			sum += share * w[i].created[source]
		}
	}
	return sum
}

// living returns how many of the leases that a source has created in the window have not reached their TTL.
func (w window) living(source Source) float64 {
	return w.created(source, w.length()-source.TTL, w.length())
}

// growth estimates how many leases a source has added. Short leases expire as fast as they were created earlier, so
// only a rise of their rate adds any.
func (w window) growth(source Source) float64 {
	if source.TTL > shortTTL {
		return w.living(source)
	}
	period := min(source.TTL, w.length()/2)
	early := w.created(source, 0, period)
	late := w.created(source, w.length()-period, w.length())
	return max(late-early, 0)
}
