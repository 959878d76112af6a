package leases

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/vault/collector"
)

var (
	epoch = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	small = Machine{Memory: 2 << 30, DiskAvailable: 50 << 30}
)

// workload creates leases at an even rate.
type workload struct {
	Source
	perMinute int
	from      time.Duration
	lifetime  time.Duration // 0: the TTL
}

func sampleAt(now time.Duration, loads []workload) Sample {
	s := Sample{Term: "first", Time: epoch.Add(now), Count: 20_000, Created: Counters{}}
	for _, l := range loads {
		running := max(now-l.from, 0)
		lifetime := max(l.lifetime, l.TTL)
		s.Created[l.Source] += running.Minutes() * float64(l.perMinute)
		s.Count += int(min(running, lifetime).Minutes()) * l.perMinute
	}
	return s
}

// firstWarning returns the last status of two days if none is a warning.
func firstWarning(m Machine, loads []workload) Status {
	var h History
	for now := time.Duration(0); now < 2*day; now += 5 * time.Minute {
		h.Add(sampleAt(now, loads))
		if h.Status(m).Warning {
			break
		}
	}
	return h.Status(m)
}

func TestWarnsEarlyAndNamesTheMount(t *testing.T) {
	busy := workload{Source: Source{"busy/", time.Hour}, perMinute: 1500, from: -day}
	leak := Source{"leak/", unlimited}
	smallDisk := Machine{Memory: 64 << 30, DiskAvailable: 1 << 30}
	for name, c := range map[string]struct {
		machine Machine
		loads   []workload
		limit   Resource
	}{
		"slow leak":           {small, []workload{{Source: leak, perMinute: 50}}, Memory},
		"fast leak":           {small, []workload{{Source: leak, perMinute: 2000, from: day}}, Memory},
		"beside a busy mount": {small, []workload{busy, {Source: leak, perMinute: 50}}, Memory},
		"renewed for ever":    {small, []workload{{Source: Source{"leak/", time.Hour}, perMinute: 100, lifetime: unlimited}}, Memory},
		"too many for a day":  {small, []workload{{Source: Source{"leak/", day}, perMinute: 400}}, Memory},
		"small disk":          {smallDisk, []workload{{Source: leak, perMinute: 50}}, Disk},
	} {
		s := firstWarning(c.machine, c.loads)
		isEarly := s.Count < s.Capacity*6/10
		if !s.Warning || !isEarly || s.Mount != "leak/" || s.Limit != c.limit {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

func TestDoesNotWarnOfLeasesThatFit(t *testing.T) {
	for name, load := range map[string]workload{
		"steady and short":   {Source: Source{"a/", time.Minute}, perMinute: 60_000, from: -day},
		"new, with an hour":  {Source: Source{"a/", time.Hour}, perMinute: 1500, from: 8 * time.Hour},
		"new, with two":      {Source: Source{"a/", 2 * time.Hour}, perMinute: 800},
		"new, with a day":    {Source: Source{"a/", day}, perMinute: 70},
		"slower than a week": {Source: Source{"a/", unlimited}, perMinute: 10},
	} {
		if s := firstWarning(small, []workload{load}); s.Warning {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

// The server reports a TTL of eight hours as one of up to a day.
func TestDoesNotWarnOfAWorkingDay(t *testing.T) {
	const perMinute = 125
	var h History
	for now := time.Duration(0); now <= 8*time.Hour; now += 5 * time.Minute {
		made := perMinute * now.Minutes()
		h.Add(Sample{Time: epoch.Add(now), Count: 30_000 + int(made), Created: Counters{{"people/", day}: made}})
		if s := h.Status(small); s.Warning {
			t.Fatalf("after %s: %+v", now, s)
		}
	}
}

func TestFailoverKeepsOnlyTheWarningOfTheCount(t *testing.T) {
	var h History
	for now := time.Duration(0); now <= time.Hour; now += 5 * time.Minute {
		h.Add(sampleAt(now, nil))
	}
	for i, count := range []int{0, 150_000, 150_000, 150_000, 150_000, 150_000, 150_000, 150_000} { // It loads its leases.
		h.Add(Sample{Term: "second", Time: epoch.Add(2*time.Hour + time.Duration(i)*5*time.Minute), Count: count})
		if s := h.Status(small); s.Warning {
			t.Errorf("sample %d: %+v", i, s)
		}
	}
	h.Add(Sample{Term: "third", Time: epoch.Add(day), Count: 250_000})
	if s := h.Status(small); !s.Warning || s.Mount != "" {
		t.Errorf("%+v", s)
	}
}

func TestMemoryIsBounded(t *testing.T) {
	var h History
	for i := range 100 {
		created := Counters{}
		for mount := range 2 * sourcesPerPoint {
			created[Source{Mount: fmt.Sprint(mount)}] = float64(i)
		}
		h.Add(Sample{Time: epoch.Add(time.Duration(i) * time.Hour), Created: created})
	}
	if len(h.points) != 7 || len(h.points[0].created) != sourcesPerPoint {
		t.Errorf("%d points with %d sources", len(h.points), len(h.points[0].created))
	}
	created := Counters{}
	for i := range maxSources + 1 {
		created.Add(fmt.Sprintf(`vault_token_creation{mount_point="%d"} 1`, i))
	}
	if len(created) != maxSources {
		t.Errorf("%d sources", len(created))
	}
}

const page = `vault_token_creation{auth_method="approle",creation_ttl="1h",mount_point="auth/approle/",namespace="root",token_type="service"} 7
vault_token_creation{creation_ttl="1h",mount_point="auth/approle/",namespace="root",token_type="batch"} 900
other_secret_lease_creation{creation_ttl="+Inf",mount_point="a \"b\",namespace=\"c\"} 1\n/",namespace="team"} 1e+06
vault_secret_lease_creation{creation_ttl="1h",mount_point="db/"} NaN
vault_route_read{mount_point="db/"} 3`

func TestCountersReadTokensAndSecrets(t *testing.T) {
	got := Counters{}
	for line := range strings.SplitSeq(page, "\n") {
		got.Add(line)
	}
	want := Counters{{"auth/approle/", time.Hour}: 7, {"team/a \"b\",namespace=\"c\"} 1\n/", unlimited}: 1e6}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func FuzzCounters(f *testing.F) {
	for line := range strings.SplitSeq(page, "\n") {
		f.Add(line)
	}
	f.Fuzz(func(_ *testing.T, line string) { Counters{}.Add(line) })
}

// A server whose live heap reaches the collector's limit collects without a pause.
func TestTheCapacityFitsBelowTheCollectorsLimit(t *testing.T) {
	capacity, _ := small.capacity(0)
	if heap, limit := uint64(capacity)*heapPerLease, collector.Limit(small.Memory); heap >= limit {
		t.Errorf("%d leases take %d bytes, and the limit is %d", capacity, heap, limit)
	}
}
