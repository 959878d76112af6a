//go:build slow

package agent

import (
	"bytes"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Beyond 5,000 tokens the load does not depend on their number.
func TestAgentsOfALargeClusterCauseLittleAuditLog(t *testing.T) {
	c := newAuditedCluster(t, 5, 5500)
	outcomes := c.run(time.Hour)
	if !slices.Contains(outcomes, control.Fail) || slices.Contains(outcomes, control.Pass) {
		t.Errorf("the cluster has a root token, and its nodes report %s", outcomes)
	}
	if n := c.grown(); n >= 1e6 {
		t.Errorf("%d bytes of audit log in an hour", n)
	}
}

func TestAgentOfAQuietClusterWritesATenthAndStillNoticesAChange(t *testing.T) {
	c := newAuditedCluster(t, 1, 0)
	a := c.agents[0]
	server := c.servers[0]
	server.Write(t, "sys/policies/acl/all", map[string]string{"policy": `path "*" { capabilities = ["create", "update", "delete", "sudo"] }`}, nil)
	var admin struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	server.Write(t, "auth/token/create-orphan", map[string]any{"policies": []string{"all"}}, &admin)
	server.Write(t, "auth/token/revoke-self", nil, nil)
	server.Token = admin.Auth.Token
	eventually.True(t, "autopilot is healthy", time.Minute, func() bool {
		state, err := a.joiner.Server().AutopilotState(t.Context(), a.Session.Reveal())
		return err == nil && state.Healthy
	})
	entriesIn := func(d time.Duration) int {
		before := bytes.Count(must.Get(os.ReadFile(c.log)), []byte("\n"))
		for range d / time.Minute {
			c.verify(a.api, a.stage(t.Context()))
			_, _ = a.api.Leases(t.Context()) // There is no sample at first.
			c.mu.Lock()
			c.ahead += time.Minute
			c.mu.Unlock()
		}
		return bytes.Count(must.Get(os.ReadFile(c.log)), []byte("\n")) - before
	}
	quietFromNow := func() {
		now := c.now()
		c.quietSince.Store(&now)
	}
	entriesIn(20 * time.Minute)
	busy := entriesIn(2 * time.Hour)
	quietFromNow()
	entriesIn(20 * time.Minute)
	quiet := entriesIn(2 * time.Hour)
	t.Logf("entries in two hours: %d while busy, %d while quiet", busy, quiet)
	const heartbeats = 2 * 4 // StrongroomAuditFileSilent requires a request and its response every 30 minutes.
	if quiet < heartbeats || quiet > busy/10 {
		t.Errorf("%d entries while quiet, and %d while busy", quiet, busy)
	}

	server.Call(t, http.MethodDelete, "sys/audit/file", nil, nil)
	quietFromNow()
	h := must.Get(host.Live(host.LiveOptions{Root: t.TempDir(), API: a.api}))
	defer h.Close()
	if devices, err := h.AuditDevices(t.Context()); err != nil || len(devices) > 0 {
		t.Errorf("after the device was disabled: %v, %v", devices, err)
	}
}
