// Package bmctest provides the lab's BMC on the loopback interface, with a machine that the test plays.
package bmctest

import (
	"context"
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// Options describe a BMC and its machine.
type Options struct {
	MAC         net.HardwareAddr // default 52:54:00:00:00:01
	Without     []bmc.Feature
	Unlicensed  bool
	Personality bmc.Personality
	// OnStart plays the machine, in a goroutine of its own. Its context ends when the machine loses power.
	OnStart func(context.Context, bmc.Start)
}

// BMC is a BMC that ends with the test.
type BMC struct {
	*bmc.Server
	Config  redfish.Config
	Machine *Machine
}

// Start returns the BMC of a machine that is off.
func Start(t testing.TB, o Options) *BMC {
	t.Helper()
	if o.MAC == nil {
		o.MAC = net.HardwareAddr{0x52, 0x54, 0, 0, 0, 1}
	}
	listener, err := net.Listen("tcp", porttest.Address(t, "127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	machine := &Machine{onStart: o.OnStart}
	server, err := bmc.Serve(listener, bmc.Config{Machine: machine, Name: "test", UUID: uuid.NewString(), MAC: o.MAC,
		Without: o.Without, Unlicensed: o.Unlicensed, Personality: o.Personality, DiskBytes: 960e9})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		server.Close()
		machine.Stop()
		machine.running.Wait()
	})
	return &BMC{server, server.Client, machine}
}

// Machine is a [bmc.Machine] that records its starts.
type Machine struct {
	onStart func(context.Context, bmc.Start)
	running sync.WaitGroup

	mu     sync.Mutex
	stop   context.CancelFunc // nil while the machine is off
	starts []bmc.Start
	medium string
}

// On reports whether the machine has power.
func (m *Machine) On() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.stop != nil
}

// Start powers the machine on.
func (m *Machine) Start(s bmc.Start) error {
	m.Stop()
	m.mu.Lock()
	defer m.mu.Unlock()
	ctx, stop := context.WithCancel(context.Background())
	m.stop, m.starts = stop, append(m.starts, s)
	if m.onStart != nil {
		m.running.Go(func() { m.onStart(ctx, s) })
	}
	return nil
}

// Stop cuts the power.
func (m *Machine) Stop() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.stop != nil {
		m.stop()
		m.stop = nil
	}
}

// PressButton shuts the machine down at once.
func (m *Machine) PressButton() { m.Stop() }

// Insert records the URL without fetching it.
func (m *Machine) Insert(_ context.Context, url string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.medium = url
	return nil
}

// Medium returns the URL of the medium in the drive.
func (m *Machine) Medium() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.medium
}

// Starts returns all starts so far.
func (m *Machine) Starts() []bmc.Start {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.starts)
}
