package mistakes

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator/change"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
)

const agentPort = "9810"

func (*boot) IsPeer(netip.Addr) bool { return true }

func (b *boot) Fence(addresses []netip.Addr) error {
	return b.locked(func() error {
		b.fenced = addresses
		return nil
	})
}

func (m *machine) fences(other *machine) bool {
	return slices.ContainsFunc(m.boot.fenced, func(a netip.Addr) bool { return a.Unmap().String() == other.host })
}

// isLeftOut reports whether another machine's data has gone on without this one.
func (m *machine) isLeftOut() bool {
	return slices.ContainsFunc(m.site.machines, func(other *machine) bool {
		_, parted := other.inspect().PartedFrom(m.id)
		return parted
	})
}

// agentAPI plays the agent's port.
func (m *machine) agentAPI(r *http.Request) (*http.Response, error) {
	if !m.boot.hasAgent {
		return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	}
	response := httptest.NewRecorder()
	telemetry.Peers{Record: m.path(leftout.Path)}.Serve(http.NotFoundHandler()).ServeHTTP(response, r)
	return response.Result(), nil
}

// runAgent exchanges the record of recoveries until the power is cut. To save time, it skips an exchange whose
// circumstances are those of the last one.
func (b *boot) runAgent() {
	b.site.change(func() { b.hasAgent = true })
	last := ""
	for range wait.Every(change.ExchangeInterval).Attempts(b.ctx) {
		now := b.site.circumstances()
		watch := change.RecoveryWatch{Node: b.node, Members: func() []string { return nil }, Log: slog.New(slog.DiscardHandler)}
		if now != last && watch.Exchange(b.ctx) == nil {
			last = now
		}
	}
}

// circumstances describes all that an exchange depends on. It is empty before the first recovery.
func (s *model) circumstances() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.recovered {
		return ""
	}
	var all strings.Builder
	for _, m := range s.machines {
		record, _ := os.ReadFile(m.path(leftout.Path)) // Not every machine has one.
		fmt.Fprintln(&all, m.id, m.on() && m.boot.hasAgent, m.cutOff, m.document, m.starts, len(m.data.members), string(record))
	}
	return all.String()
}
