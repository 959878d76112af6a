package agent

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/collector"
	"github.com/strongroom/strongroom/internal/vault/leases"
)

func TestLeaseWarningOutlastsErrorsButNotLeadership(t *testing.T) {
	start := time.Now()
	var failure error
	w := leaseWatch{
		sample:  func(context.Context) (leases.Sample, error) { return leases.Sample{Time: start, Count: 1e6}, failure },
		machine: func() (leases.Machine, error) { return leases.Machine{Memory: 2 << 30, DiskAvailable: 1 << 40}, nil },
	}
	for i, step := range []struct {
		after time.Duration
		err   error
		warns bool
	}{
		{0, nil, true},
		{time.Minute, host.ErrStandby, false},
		{2 * time.Minute, nil, true},
		{3 * time.Minute, errors.New("timeout"), true},
		{2 * time.Hour, nil, false},
	} {
		failure = step.err
		_ = w.look(t.Context(), start.Add(step.after))
		warns := w.status != nil && w.status.Warning
		if warns != step.warns {
			t.Errorf("step %d: %+v", i, w.status)
		}
	}
}

func TestLeasesHaveOnlyTheMemoryOfTheServersUnit(t *testing.T) {
	whole := must.Get(collector.MachineMemory())
	for _, c := range []struct {
		max, high string
		want      uint64
	}{
		{"max", "max", whole},
		{"1048576", "max", 1 << 20},
		{"2097152", "1048576", 1 << 20},
		{"1125899906842624", "max", whole},
	} {
		group := t.TempDir()
		must.NoError(t, os.WriteFile(filepath.Join(group, "memory.max"), []byte(c.max+"\n"), 0o644))
		must.NoError(t, os.WriteFile(filepath.Join(group, "memory.high"), []byte(c.high+"\n"), 0o644))
		if got := must.Get(readMachine(group, t.TempDir())).Memory; got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

// The agent has the policy of the first release.
func TestLeasesOfRealServer(t *testing.T) {
	c := newAuditedCluster(t, 1, 50)
	s := c.servers[0]
	a := c.agents[0]
	s.Write(t, "auth/token/create", map[string]any{"type": "batch", "policies": []string{"default"}, "ttl": "24h"}, nil)
	s.Write(t, "sys/mounts/certificates", map[string]string{"type": "pki"}, nil)
	s.Write(t, "certificates/root/generate/internal", map[string]string{"common_name": "ca", "key_type": "ec", "ttl": "24h"}, nil)
	s.Write(t, "certificates/roles/web", map[string]any{"allow_any_name": true, "key_type": "ec", "generate_lease": true}, nil)
	s.Write(t, "certificates/issue/web", map[string]string{"common_name": "web", "ttl": "15m"}, nil)

	var sample leases.Sample
	eventually.True(t, "the server has counted its leases", time.Minute, func() bool {
		c.mu.Lock()
		c.ahead += 12 * time.Minute
		c.mu.Unlock()
		a.stage(t.Context()) // logs in
		sample, _ = a.api.Leases(t.Context())
		return sample.Count > 50
	})
	tokens := sample.Created[leases.Source{Mount: "auth/token/", TTL: 24 * time.Hour}]
	secrets := sample.Created[leases.Source{Mount: "certificates/", TTL: 20 * time.Minute}]
	if tokens != 50 || secrets != 1 {
		t.Errorf("created: %v", sample.Created)
	}

	requests := func() int {
		log, err := os.ReadFile(c.log)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(log), `"path":"sys/metrics"`)
	}
	before := requests()
	if _, err := a.api.Leases(t.Context()); err != nil || requests() != before {
		t.Errorf("a recent sample was not reused: %v", err)
	}
	if machine, err := readMachine(t.TempDir(), t.TempDir()); err != nil || machine.Memory == 0 {
		t.Errorf("%+v: %v", machine, err)
	}
}
