package agent

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/vault/collector"
	"github.com/strongroom/strongroom/internal/vault/leases"
)

const (
	// leasesInterval is between two looks for a new sample. A look is not in the audit log.
	leasesInterval = time.Minute
	// leasesValidFor is how long a decision outlasts its sample: a server that is short of memory may stop answering.
	leasesValidFor = time.Hour
)

// leaseWatch decides whether the leases outgrow this machine.
type leaseWatch struct {
	sample  func(context.Context) (leases.Sample, error)
	machine func() (leases.Machine, error)

	history   leases.History
	status    *leases.Status
	sampledAt time.Time
}

// watchLeases exports the status of the leases until the context ends.
func (a *Agent) watchLeases(ctx context.Context) {
	if a.Leases == nil {
		return
	}
	machine := func() (leases.Machine, error) { return readMachine(controlGroup(a.Server.Unit), a.Server.Data) }
	w := leaseWatch{sample: a.Leases, machine: machine}
	for range wait.Every(leasesInterval).Attempts(ctx) {
		if err := w.look(ctx, time.Now()); err != nil {
			a.Log.DebugContext(ctx, "cannot check the growth of leases", "error", err)
		}
		a.Exporter.SetLeases(w.status)
	}
}

// look updates the status, which is nil on a standby.
func (w *leaseWatch) look(ctx context.Context, now time.Time) error {
	if now.Sub(w.sampledAt) > leasesValidFor {
		w.status = nil
	}
	sample, err := w.sample(ctx)
	if errors.Is(err, host.ErrStandby) {
		w.status = nil
		return nil
	}
	if err != nil {
		return err
	}
	if now.Sub(sample.Time) > leasesValidFor {
		return errors.New("the server's metrics no longer show its leases")
	}
	machine, err := w.machine()
	if err != nil {
		return err
	}
	w.history.Add(sample)
	status := w.history.Status(machine)
	w.status = &status
	w.sampledAt = sample.Time
	return nil
}

func readMachine(serverGroup, dataDirectory string) (leases.Machine, error) {
	memory, err := collector.MachineMemory()
	if err != nil {
		return leases.Machine{}, err
	}
	data, err := readFilesystem(dataDirectory)
	if err != nil {
		return leases.Machine{}, fmt.Errorf("read the free space of %s: %w", dataDirectory, err)
	}
	return leases.Machine{Memory: min(memory, memoryLimit(serverGroup)), DiskAvailable: data.Available}, nil
}

// memoryLimit returns the bytes from which the kernel throttles or kills the processes of a cgroup.
func memoryLimit(group string) uint64 {
	lowest := uint64(math.MaxUint64)
	for _, name := range []string{"memory.high", "memory.max"} {
		content, _ := os.ReadFile(filepath.Join(group, name)) // A missing file, like the word "max", sets no limit.
		if limit, err := strconv.ParseUint(strings.TrimSpace(string(content)), 10, 64); err == nil {
			lowest = min(lowest, limit)
		}
	}
	return lowest
}
