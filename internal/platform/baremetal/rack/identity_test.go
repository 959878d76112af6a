package rack

import (
	"context"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestUnexaminedDiskIsNotErasedWithANodeThatMayBeAnotherSilentMachines(t *testing.T) {
	s := newSite(t, 2)
	check := func(names ...string) error {
		machines, done, err := s.observe(t.Context(), names)
		must.NoError(t, err)
		defer done()
		return machines[0].checkDiskToErase(t.Context(), install.Finding{Node: true})
	}
	wantError(t, check("m1"), "it may be that of m2")
	must.NoError(t, s.up("m2"))
	s.machines[1].Machine.Stop()
	must.NoError(t, check("m1")) // The record shows that m2 is other hardware.
}

func TestNoMachineIsInstalledThatWouldInitialiseASecondCluster(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3)
	first := s.Inventory.Machines[0].Config
	first.Bootstrap = &node.Bootstrap{Here: true}
	joins := func(hosts ...string) {
		first.Join = node.Join{}
		for _, host := range hosts {
			first.Join.Leaders = append(first.Join.Leaders, node.Leader{Address: "https://" + host + ":8200"})
		}
	}
	must.NoError(t, s.up("m3"))
	for _, c := range []struct {
		leaders     []string
		state, want string // of m3's server, and for m1
	}{
		{nil, operator.ServerActive, "blocked"},
		{[]string{"M1.test", "m2.test"}, operator.ServerSealed, "blocked"},
		{[]string{"m1.test"}, operator.ServerUninitialized, "install"},
		{[]string{"m1.test", "m3.test"}, operator.ServerActive, "install"},
		{[]string{"balancer.test"}, operator.ServerActive, "install"},
	} {
		joins(c.leaders...)
		s.machines[2].status.Server.State = c.state
		steps, err := s.Plan(t.Context(), Selection{Names: []string{"m1"}})
		if must.NoError(t, err); string(steps[0].Action) != c.want {
			t.Errorf("%+v: the plan is %+v", c, steps)
		}
	}
	must.NoError(t, s.up("m1"))
	joins("m1.test")
	s.machines[2].Machine.Stop()
	err := s.Erase(t.Context(), Erasure{Name: "m1", Replace: true, Abandon: true, Confirm: yes})
	wantError(t, err, "a second cluster", "m3", "join block")
	s.machines[0].wantBoots(bmc.HTTP)
}

func TestARunningMachineKeepsItsPowerIfItsBMCSeemsToBeAnotherOnes(t *testing.T) {
	s := newSite(t, 1)
	b := s.machines[0]
	stranger := bmctest.Start(t, bmctest.Options{MAC: net.HardwareAddr{0x52, 0x54, 0, 0, 9, 9}})
	must.NoError(t, stranger.Machine.Start(bmc.Start{Target: bmc.Disk}))
	b.Config = stranger.Config
	put(t, filepath.Join(s.dir, "m1", "password"), []byte(stranger.Password))
	s.load()
	s.Limits.Wait = s.Limits.Pace
	const want = "may belong to another machine"
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m1", Abandon: true, Confirm: yes}), want, "serial")
	wantError(t, s.Up(t.Context(), Selection{Restart: true}), want)
	if len(stranger.Machine.Starts()) != 1 || !stranger.Machine.On() {
		t.Error("the other machine has lost its power")
	}
	b.keys = `serial = "test"`
	if s.load(); s.actions(true) != "install" {
		t.Error("the serial number does not identify the machine")
	}
}

func TestAMachineWithAnAddInCardIsKnownByTheUUIDOfItsInstallation(t *testing.T) {
	s := newSite(t, 1)
	b := s.machines[0]
	b.mac = net.HardwareAddr{0x52, 0x54, 0, 0, 9, 9}
	put(t, filepath.Join(b.root, "sys/class/net/eth1/address"), []byte(b.mac.String()))
	s.load()
	must.NoError(t, s.up())
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m1", Replace: true, Abandon: true, Confirm: yes}))
}

// Otherwise one member would be removed and another one erased, which costs a cluster of three its quorum.
func TestAMachineIsNotErasedWhileAnotherOnesNodeHasItsAddress(t *testing.T) {
	t.Parallel()
	s, c := newCluster(t)
	s.Ask = func(ctx context.Context, address string) (operator.NodeStatus, error) {
		return s.ask(ctx, map[string]string{"m1.test": "m1.test", "m2.test": "m3.test", "m3.test": "m2.test"}[address])
	}
	for range 2 { // with the records, and without
		err := s.Erase(t.Context(), Erasure{Name: "m2", Confirm: yes})
		wantError(t, err, "the node at m2.test is that of m3")
		wantError(t, s.up(), "the node at m3.test is that of m2")
		must.NoError(t, os.RemoveAll(filepath.Join(s.dir, "rack.state")))
	}
	if len(c.Servers) != 3 || s.machines[1].node() == nil {
		t.Error("a member was removed or erased")
	}
}

// swapHardware gives two machine blocks each other's mac and bmc.
func (s *site) swapHardware() {
	a, b := &s.Inventory.Machines[0], &s.Inventory.Machines[1]
	a.MAC, b.MAC = b.MAC, a.MAC
	a.BMC, b.BMC = b.BMC, a.BMC
}

func TestSwappedHardwareIsRefusedWithAnyOneWitness(t *testing.T) {
	for want, silence := range map[string]func(*site){
		"recorded for m2": func(s *site) {
			for _, b := range s.machines {
				b.status.MACs = nil
			}
		},
		"runs on a machine without the MAC address": (*site).loseRecords,
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, 2)
			must.NoError(t, s.up())
			silence(s)
			s.swapHardware()
			err := s.up()
			if wantError(t, err, want); strings.Contains(hints.Render(err), "rack replace") {
				t.Errorf("the hint leads to harm: %v", err)
			}
			wantError(t, s.Erase(t.Context(), Erasure{Name: "m1", Abandon: true, Confirm: yes}), want)
			s.machines[1].wantBoots(bmc.HTTP)
		})
	}
}

func TestARenamedMachineIsKnownByItsNodeAndNotByItsHardwareAlone(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1)
	must.NoError(t, s.up())
	s.Inventory.Machines[0].Name = "new"
	if got := s.actions(false); got != "nothing" {
		t.Errorf("the plan is %q", got)
	}
	s.machines[0].Machine.Stop()
	wantError(t, s.Erase(t.Context(), Erasure{Name: "new", Abandon: true, Confirm: yes}), "m1.json", "rename that file to new.json")
}

func TestOnlyAnAttemptedConnectionCountsAsSilence(t *testing.T) {
	for cause, want := range map[error]bool{
		os.NewSyscallError("connect", syscall.ECONNREFUSED): true,
		os.NewSyscallError("connect", syscall.EHOSTUNREACH): true,
		os.ErrDeadlineExceeded:                              true,
		os.NewSyscallError("connect", syscall.ENETUNREACH):  false,
		os.NewSyscallError("socket", syscall.EMFILE):        false,
		&net.DNSError{IsNotFound: true}:                     false,
		&net.DNSError{IsTimeout: true}:                      false,
	} {
		if got := silent(&net.OpError{Op: "dial", Err: cause}); got != want {
			t.Errorf("%#v is silence: %t", cause, got)
		}
	}
}

func TestAMachineThatTheWrongBMCHasStartedIsSwitchedOffUnchanged(t *testing.T) {
	t.Parallel()
	s := newSite(t, 2)
	block, _ := pem.Decode(s.ca.PEM)
	put(t, filepath.Join(s.dir, "image", "secure-boot", "db.cer"), block.Bytes)
	s.Inventory.Machines[0].BMC = s.Inventory.Machines[1].BMC
	s.Inventory.Machines = s.Inventory.Machines[:1]
	wantError(t, s.up(), "has started a machine without the MAC address")
	other := s.machines[1]
	if start := other.Machine.Starts()[0]; other.Machine.On() || !other.empty() || start.SecureBoot {
		t.Errorf("the other machine is on, or was changed: %+v", start)
	}
}

func TestSilentMachinesAreRestartedOneAtATimeUntilOneIsANode(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3)
	must.NoError(t, s.up())
	s.loseRecords()
	s.Ask = func(context.Context, string) (operator.NodeStatus, error) { return operator.NodeStatus{}, errSilent }
	s.Limits.Wait = 2 * time.Second
	s.patience = func(bootMethod) time.Duration { return time.Minute }
	wantError(t, s.Up(t.Context(), Selection{Restart: true}), "has not found an empty disk")
	boots := 0
	for _, b := range s.machines {
		boots += len(b.targets())
	}
	if boots != 4 {
		t.Errorf("%d machines were restarted", boots-3)
	}
}
