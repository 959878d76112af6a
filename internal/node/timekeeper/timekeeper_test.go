package timekeeper

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const day = 24 * time.Hour

// machine has a clock that stands still, and has saved its time at start.
type machine struct {
	Setter
	start, now   time.Time
	synchronised bool
}

func newMachine(t *testing.T) *machine {
	start := time.Now().Truncate(time.Second)
	m := &machine{start: start, now: start}
	m.Clock = Clock{Root: t.TempDir(), Now: func() time.Time { return m.now }, IsSynchronised: func() (bool, error) { return m.synchronised, nil }}
	m.Log = slog.New(slog.DiscardHandler)
	m.Set = func(to time.Time) error {
		m.now = to
		return nil
	}
	must.Do(os.MkdirAll(filepath.Dir(m.path(savedPath)), 0o755))
	must.Do(os.MkdirAll(filepath.Dir(m.path(requestPath)), 0o755))
	m.boot(0)
	return m
}

func (m *machine) boot(hardware time.Duration) {
	m.now = m.start.Add(hardware)
	must.Do(m.Run())
}

func (m *machine) runUnit(context.Context, string) error { return m.Run() }

func TestNodeFindsTheTime(t *testing.T) {
	const dead = -9000 * day
	type clocks = []time.Duration
	for name, test := range map[string]struct {
		hardware, client, want  time.Duration // after the saved time
		members                 clocks
		synchronised, estimated bool
	}{
		"long off":                  {hardware: 400 * day, want: 400 * day},
		"dead and alone":            {hardware: dead, estimated: true},
		"decades ahead":             {hardware: -dead, estimated: true},
		"dead with a member":        {hardware: dead, members: clocks{day}, client: 9 * day, want: day},
		"dead with a member ahead":  {hardware: dead, members: clocks{20 * day, day}, want: day},
		"dead with a client":        {hardware: dead, client: day, want: day},
		"dead with others behind":   {hardware: dead, members: clocks{-day}, client: -day, estimated: true},
		"ahead of a majority":       {hardware: 900 * day, members: clocks{day, day}, want: day},
		"behind a majority":         {members: clocks{day, day}, want: day},
		"no majority":               {members: clocks{-day, day}, client: day},
		"majority against a server": {members: clocks{day, day}, synchronised: true},
	} {
		m := newMachine(t)
		m.boot(test.hardware)
		m.synchronised = test.synchronised
		sample := func(other time.Duration) Sample { return Sample{Own: m.now, Other: m.start.Add(other)} }
		k := Keeper{Clock: m.Clock, RunUnit: m.runUnit, Client: func() Sample { return sample(test.client) }}
		k.Members = func(context.Context) (samples []Sample, size int) {
			for _, other := range test.members {
				samples = append(samples, sample(other))
			}
			return samples, 3
		}
		must.NoError(t, k.check(t.Context()))
		if got := must.Get(m.Read()); got.Time.Sub(m.start) != test.want || got.Estimated != test.estimated {
			t.Errorf("%s: got %s, %+v", name, got.Time.Sub(m.start), got.State)
		}
		m.synchronised = false
		m.boot(dead)
		if got := m.now.Sub(m.start); got != test.want {
			t.Errorf("%s: the next boot continues from %s", name, got)
		}
	}
}

func TestCorrectionIsAppliedOnce(t *testing.T) {
	m := newMachine(t)
	sample := Sample{Own: m.now, Other: m.now.Add(day)}
	for range 2 {
		must.NoError(t, m.Follow(t.Context(), sample, m.runUnit))
	}
	if !m.now.Equal(sample.Other) {
		t.Errorf("the clock has moved by %s", m.now.Sub(m.start))
	}
}

func TestMemberCountsOnlyWithATimeThatItsCertificateAllows(t *testing.T) {
	m := newMachine(t)
	later := certtest.Validity{From: m.start.Add(9 * day), Until: m.start.Add(11 * day)}
	ca := certtest.NewCA(t, later)
	server := httptest.NewUnstartedServer(m.Clock)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{must.Get(tls.X509KeyPair(ca.Issue(later, "127.0.0.1")))}}
	server.StartTLS()
	defer server.Close()
	expect := func(what string, trusted *certtest.CA, counts bool) {
		member := Member{Address: server.Listener.Addr().String(), Name: "127.0.0.1", CAs: certificates.Pool(trusted.PEM), Dialer: &net.Dialer{}}
		if _, err := member.Sample(t.Context()); (err == nil) != counts {
			t.Errorf("%s: got %v", what, err)
		}
	}
	expect("before its certificate", ca, false)
	m.boot(10 * day)
	expect("within its certificate", ca, true)
	expect("another CA", certtest.NewCA(t, later), false)
	m.boot(0)
	expect("estimated", ca, false)
}
