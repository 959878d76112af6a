//go:build slow

package operations

import (
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func (s *site) drain(t *testing.T) {
	active, standbys := s.roles()
	i := standbys[0]
	probes := s.probe(i)
	reset := func() {
		must.NoError(t, s.Reset(t.Context(), s.survey(false)[i], messages.ResetParameters{}).Err)
	}
	restart := func() { must.NoError(t, s.turn(s.operator[i:i+1], operator.Restart, nil)) }

	for n, operation := range []func(){restart, reset} {
		probes.awaitHealthy(t)
		before := probes.drained.Load()
		operation()
		if probes.drained.Load() == before {
			t.Errorf("operation %d has not drained the node", n)
		}
		s.requireWhole()
	}

	probes.awaitHealthy(t)
	s.machines[i].Run("systemctl reboot --no-block")
	eventually.True(t, "the shutdown waits", time.Minute, func() bool {
		return strings.Contains(s.machines[i].Journal("--unit=hostcheck-leave.service"), "for the load balancer to notice")
	})
	probes.awaitHealthy(t)

	id := must.Get(nodeclient.Status(t.Context(), s.admin[i])).NodeID
	s.Write(s.servers[active], token, "sys/storage/raft/remove-peer", map[string]any{"server_id": id})
	eventually.True(t, "the server is stopped, and shown as removed", world.Patience, func() bool {
		_, down := s.servers[i].Health(t.Context())
		status, err := nodeclient.Status(t.Context(), s.admin[i])
		return errors.Is(down, syscall.ECONNREFUSED) && err == nil && status.Server.State == operator.ServerRemoved
	})
	reset()
	s.requireWhole()
}

// probes counts the responses of a node's health check.
type probes struct{ healthy, drained atomic.Int64 }

// probe checks a node as a load balancer does, until the test ends.
func (s *site) probe(i int) *probes {
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: certificates.Pool(s.ca.PEM)}, DisableKeepAlives: true}
	client := &http.Client{Transport: transport, Timeout: 5 * time.Second}
	p := &probes{}
	ctx := s.t.Context()
	go func() {
		for range wait.Every(time.Second).Attempts(ctx) {
			response, err := client.Get("https://" + host(i) + ":9810/healthz")
			if err != nil {
				continue
			}
			body, _ := io.ReadAll(response.Body)
			response.Body.Close()
			if response.StatusCode == http.StatusOK {
				p.healthy.Add(1)
			}
			if strings.Contains(string(body), "about to leave") {
				p.drained.Add(1)
			}
		}
	}()
	return p
}

func (p *probes) awaitHealthy(t *testing.T) {
	t.Helper()
	before := p.healthy.Load()
	eventually.True(t, "the node is healthy", world.Patience, func() bool { return p.healthy.Load() > before })
}
