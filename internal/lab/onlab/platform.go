// Package onlab is the platform of containers or virtual machines on this computer. It is package onvm with the lab as
// the hypervisor.
package onlab

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/machines"
	"github.com/strongroom/strongroom/internal/deploy/road/onvm"
	"github.com/strongroom/strongroom/internal/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/lab/network"
	"github.com/strongroom/strongroom/internal/lab/vm"
)

const (
	inventoryFile = "lab.hcl"
	// stateDir is not below out, because no run can make its disks again.
	stateDir    = "lab.state"
	recordsFile = stateDir + "/machines.json"
)

// Platform is the platform "lab", whose machines are virtual machines.
type Platform struct{}

// Name implements [road.Platform].
func (Platform) Name() string { return "lab" }

// Questions implements [road.Platform].
func (Platform) Questions() []road.Question { return nil }

// Recognizes implements [road.Platform].
func (Platform) Recognizes(dir road.Directory) bool {
	_, err := os.Stat(dir.Path(inventoryFile))
	return err == nil
}

const comment = `# The lab's network is isolated. Machines have addresses in %s, and this computer appears as %s.
# All that the machines store is in ` + stateDir + `, so the lab is no place for real secrets.

`

// EmulatedRaft is the part of node.hcl without which a cluster of emulated machines keeps losing its leader.
const EmulatedRaft = `# Without KVM, a leader sends its heartbeats late, and a new member needs a snapshot because it replays the log too slowly.
raft { performance_multiplier = 10 }
server {
  storage "raft" { trailing_logs = 64 }
}`

// Draft implements [road.Platform].
func (Platform) Draft(s road.Settings) (road.Draft, error) {
	return draftMachines(s, vm.Emulated(vm.AMD64))
}

func draftMachines(s road.Settings, emulated bool) (road.Draft, error) {
	layout := machines.Layout{File: inventoryFile, Image: road.ImageDraft{Platform: "vm", SecureBoot: true, EncryptedData: true}}
	if emulated {
		layout.Shared = EmulatedRaft
	}
	return draft(s, layout, machines.GatewayFlag, machines.DNSFlag, machines.NTPFlag)
}

// draft completes a layout, and answers the given questions with the address of the lab's gateway.
func draft(s road.Settings, layout machines.Layout, atGateway ...string) (road.Draft, error) {
	layout.Image.Formats = []string{"raw"}
	layout.Image.TwoSlots = true
	layout.Image.SignedSeeds = true
	first := netip.PrefixFrom(network.Machines.Addr().Next(), network.Subnet.Bits())
	gateway := []string{network.Gateway.String()}
	s.Answers = map[string][]string{
		machines.AddressFlag:   {first.String()},
		machines.ClientsFlag:   {network.Subnet.String()},
		machines.OperatorsFlag: gateway,
	}
	for _, flag := range atGateway {
		s.Answers[flag] = gateway
	}
	layout.Top = fmt.Sprintf(comment, network.Machines, network.Gateway) + onvm.DiskSetting
	layout.HasDHCP = true
	for i := range s.Nodes {
		layout.Hardware = append(layout.Hardware, machines.Hardware{MAC: fmt.Sprintf("52:54:00:00:01:%02x", i+1)})
	}
	draft, err := machines.Draft(s, layout)
	draft.Ignored = append(draft.Ignored, "/"+stateDir+"/")
	return draft, err
}

// Open implements [road.Platform].
func (p Platform) Open(dir road.Directory) (road.Site, error) {
	lab, err := Open(dir)
	if err != nil {
		return nil, err
	}
	s, err := lab.open(inventoryFile, qemu(lab))
	if err != nil {
		return nil, err
	}
	return s, nil
}

func (l Lab) open(inventory string, e engine) (site, error) {
	s, err := onvm.NewSite(l.dir, inventory, recordsFile, driver{e, l.machines})
	if err != nil {
		return site{}, err
	}
	for _, m := range s.Written.Machines {
		if _, err := place(onvm.Machine{Address: m.Address, MAC: m.MAC}); err != nil {
			return site{}, fmt.Errorf("%s: %s: %w", s.Written.Path, m.Name, err)
		}
	}
	return site{s, l.machines, e}, nil
}

type site struct {
	*onvm.Site
	machines hypervisor.Lab
	engine   engine
}

// Locate names no nodes while the lab is off, because their addresses mean something else without its proxy.
func (s site) Locate(ctx context.Context, r *road.Run) (road.Location, error) {
	status, err := s.machines.Status(ctx)
	if err != nil || status.Proxy == "" {
		return road.Location{}, err
	}
	location, err := s.Site.Locate(ctx, r)
	location.Proxy = status.Proxy
	return location, err
}

func (s site) Plan(ctx context.Context, r *road.Run, v road.View) (road.Work, error) {
	work, err := s.Site.Plan(ctx, r, v)
	if errors.Is(work.Blocked, onvm.ErrLost) {
		work.Blocked = hints.With(work.Blocked, "to start an empty cluster, first run "+road.Quote("imagebuild", "lab", "remove", string(r.Dir)))
	}
	if len(work.Add)+len(work.Revive) > 0 {
		work.Warnings = append(work.Warnings, s.engine.warnings()...)
	}
	return work, err
}
