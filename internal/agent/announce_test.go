package agent

import (
	"context"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coreos/go-systemd/v22/journal"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/agent/watch"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// An announcement is looked at at once, and the journal says who has announced what it finds. One that never ends costs no more than a few looks.
func TestAnnouncements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		m.gateSays(check.Pass)
		m.vault.Active = "active"
		a := m.agent
		a.material = newRenewable("", "", a.Log, a.Exporter.SetTLSExpiry)
		a.announcements = newAnnouncements()
		// The test and the verifications share variables, so they take turns. A mutex would stop the bubble's clock.
		turn := make(chan struct{}, 1)
		sleep := func(d time.Duration) {
			turn <- struct{}{}
			synctest.Sleep(d)
			<-turn
		}
		var looks []time.Time
		during := func() {}
		a.Verify = func(_ context.Context, stage control.Stage) (*report.Document, error) {
			<-turn
			defer func() { turn <- struct{}{} }()
			looks = append(looks, time.Now())
			during()
			return verdict(stage, m.host), nil
		}
		announced := ""
		a.Journal = telemetry.NewJournal(func(_ string, _ journal.Priority, fields map[string]string) error {
			if fields["STRONGROOM_CONTROL"] != "" {
				announced = fields["STRONGROOM_ANNOUNCED"]
			}
			return nil
		})
		var changed func(watch.Source)
		a.Watch = func(ctx context.Context, l watch.Listener) {
			changed = l.Changed
			<-ctx.Done()
		}
		ctx, cancel := context.WithCancel(t.Context())
		a.listen(ctx)
		done := make(chan error, 1)
		go func() { done <- a.loop(ctx, nil) }()
		sleep(settleTime + time.Minute + time.Second)

		m.host = check.Fail
		before, began := len(looks), time.Now()
		changed(watch.Systemd)
		changed(watch.Mounts)
		changed(watch.Mounts)
		sleep(time.Second)
		switch {
		case len(looks) != before+1:
			t.Errorf("%d looks for what belongs together", len(looks)-before)
		case looks[before].Sub(began) > 50*time.Millisecond:
			t.Errorf("looked after %s", looks[before].Sub(began))
		}
		if announced != "mounts systemd" {
			t.Errorf("the journal says that %q has announced it", announced)
		}
		m.host = check.Pass
		sleep(2 * a.Interval)
		if announced != "reading" {
			t.Errorf("the journal says that %q has announced what nobody has", announced)
		}

		// What changes while the agent looks may have been read before: it looks again.
		sleep(time.Minute)
		before = len(looks)
		during = func() {
			during = func() {}
			m.host = check.Fail
			changed(watch.Nftables)
		}
		changed(watch.Routes)
		sleep(time.Second)
		if len(looks) != before+2 || announced != "nftables routes" {
			t.Errorf("%d looks, announced by %q", len(looks)-before, announced)
		}
		m.host = check.Pass

		sleep(time.Minute)
		before = len(looks)
		for range 6000 {
			changed(watch.Routes)
			sleep(10 * time.Millisecond)
		}
		if n := len(looks) - before; n < 12 || n > 24 {
			t.Errorf("%d looks in a minute of announcements", n)
		}

		// On a slow machine they must not make one verification follow the other.
		const slow = 10 * time.Second
		during = func() {
			changed(watch.Systemd)
			time.Sleep(slow)
		}
		before = len(looks)
		sleep(10 * (slow + a.Interval))
		if n := len(looks) - before; n < 9 || n > 11 {
			t.Errorf("%d slow looks in the time of ten", n)
		}
		turn <- struct{}{}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
		a.tasks.Wait()
	})
}

func TestReads(t *testing.T) {
	var reads Reads
	for _, path := range []string{
		"/proc/sys/vm/swappiness", "/proc/cmdline", "/proc/1/status", "/sys/kernel/kexec_loaded", "/etc/passwd", "/etc/passwd",
		"/run/vault", "/run/vault/tls.crt", "/run/sealed/file", "/runny", "/var/lib/x",
	} {
		reads.Add(path)
	}
	mounts := []host.Mount{
		{Point: "/", Options: []string{"ro"}}, {Point: "/proc", Options: []string{"rw"}}, {Point: "/sys", Options: []string{"rw"}}, {Point: "/run", Options: []string{"rw"}},
		{Point: "/run/sealed", Options: []string{"ro"}}, {Point: "/var", Options: []string{"ro"}}, {Point: "/var", Options: []string{"rw"}},
	}
	want := []string{"/proc/sys/vm/swappiness", "/run/vault", "/run/vault/tls.crt", "/sys/kernel/kexec_loaded", "/var/lib/x"}
	if got := slices.Sorted(maps.Keys(reads.Watchable(mounts))); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	if got := reads.Watchable(mounts); len(got) > 0 {
		t.Errorf("again: %v", got)
	}
}
