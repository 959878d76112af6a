package agent

import (
	"context"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRunReceivesTheResultOfItsJobAndQueriesShareOneConnection(t *testing.T) {
	const job = dbus.ObjectPath("/org/freedesktop/systemd1/job/7")
	units := &Systemd{socket: filepath.Join(t.TempDir(), "private")}
	defer units.Close()
	var manager atomic.Pointer[hosttest.Systemd]
	manager.Store(hosttest.ServeSystemd(t, units.socket, func(member string, _ dbus.ObjectPath) (string, []any, string) {
		manager.Load().Broadcast("/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager.JobRemoved", uint32(7), job, "a.service", "done")
		if member == "StartUnit" {
			return "o", []any{job}, ""
		}
		return "v", []any{dbus.MakeVariant("active")}, ""
	}))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for range 2 {
		if running, err := units.Running(ctx, "a.service"); !running || err != nil {
			t.Fatalf("running: %t, %v", running, err)
		}
	}
	if n := manager.Load().Connections.Load(); n != 1 {
		t.Errorf("%d connections", n)
	}
	must.NoError(t, units.Run(ctx, "a.service"))
}

// A job is what systemd's property Job holds: a number and a path, 0 and / without one.
func TestHasJob(t *testing.T) {
	for name, c := range map[string]struct {
		properties map[string]any
		want       bool
	}{
		"a job":        {map[string]any{"Job": []any{uint32(7), "/org/freedesktop/systemd1/job/7"}}, true},
		"none":         {map[string]any{"Job": []any{uint32(0), "/"}}, false},
		"no property":  {map[string]any{}, false},
		"another type": {map[string]any{"Job": "7"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := hasJob(c.properties); got != c.want {
				t.Errorf("got %t", got)
			}
		})
	}
}
