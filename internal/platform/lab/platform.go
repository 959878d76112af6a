// Package lab is the platform of containers or virtual machines on this computer. It is package vm with the lab as
// the hypervisor.
package lab

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/platform/vm"
)

const (
	inventoryFile = "lab.hcl"
	// stateDir is not below out, because no run can make its disks again.
	stateDir    = "lab.state"
	recordsFile = stateDir + "/machines.json"
)

// Platform is the platform "lab", whose machines are virtual machines.
type Platform struct{}

// Name implements [clusterdir.Platform].
func (Platform) Name() string { return "lab" }

// Questions implements [clusterdir.Platform].
func (Platform) Questions() []clusterdir.Question { return machines.BucketQuestions() }

// Recognizes implements [clusterdir.Platform].
func (Platform) Recognizes(dir clusterdir.Directory) bool {
	_, err := os.Stat(dir.Path(inventoryFile))
	return err == nil
}

const comment = `# The lab's network is isolated. Machines have addresses in %s, and this computer appears as %s.
# They reach only those ports of this computer that this file names, as in egress = ["` + network.HostName + `:5432"].
# All that the machines store is in ` + stateDir + `, so the lab is no place for real secrets.

`

// EmulatedRaft is the part of node.hcl without which a cluster of emulated machines keeps losing its leader.
const EmulatedRaft = patientRaft + "\nserver {\n" + shortRaftLog + "\n}"

const patientRaft = `# Without KVM, a leader sends its heartbeats late.
raft { performance_multiplier = 10 }`

// shortRaftLog keeps a new member of a lab from taking itself for removed while it replays the log.
const shortRaftLog = `# Machines that share one computer replay the log too slowly, so a new member needs a snapshot.
storage "raft" { trailing_logs = 64 }`

// Draft implements [clusterdir.Platform].
func (Platform) Draft(s clusterdir.Settings) (clusterdir.Draft, error) {
	return draftMachines(s, qemu.Emulated(qemu.AMD64))
}

func draftMachines(s clusterdir.Settings, emulated bool) (clusterdir.Draft, error) {
	layout := layoutOfMachines(emulated)
	layout.Image = clusterdir.ImageDraft{Platform: "vm", SecureBoot: true, EncryptedData: true}
	return draft(s, layout, machines.GatewayFlag, machines.DNSFlag, machines.NTPFlag)
}

func layoutOfMachines(emulated bool) machines.Layout {
	if emulated {
		return machines.Layout{File: inventoryFile, Shared: patientRaft, Server: shortRaftLog}
	}
	return machines.Layout{File: inventoryFile}
}

// draft completes a layout, and answers the given questions with the address of the lab's gateway.
func draft(s clusterdir.Settings, layout machines.Layout, atGateway ...string) (clusterdir.Draft, error) {
	layout.Image.Formats = []string{"raw"}
	layout.Image.TwoSlots = true
	layout.Image.SignedSeeds = true
	first := netip.PrefixFrom(network.Machines.Addr().Next(), network.Subnet.Bits())
	gateway := []string{network.Gateway.String()}
	answers := map[string][]string{}
	maps.Copy(answers, s.Answers)
	answers[machines.AddressFlag] = []string{first.String()}
	answers[machines.ClientsFlag] = []string{network.Subnet.String()}
	answers[machines.OperatorsFlag] = gateway
	for _, flag := range atGateway {
		answers[flag] = gateway
	}
	s.Answers = answers
	layout.Top = fmt.Sprintf(comment, network.Machines, network.Gateway) + vm.DiskSetting
	layout.HasDHCP = true
	for i := range s.Nodes {
		layout.Hardware = append(layout.Hardware, machines.Hardware{MAC: fmt.Sprintf("52:54:00:00:01:%02x", i+1)})
	}
	draft, err := machines.Draft(s, layout)
	draft.Discovery = discovery
	draft.Ignored = append(draft.Ignored, "/"+stateDir+"/")
	return draft, err
}

// Open implements [clusterdir.Platform].
func (p Platform) Open(dir clusterdir.Directory) (clusterdir.Provider, error) {
	lab, err := Open(dir)
	if err != nil {
		return nil, err
	}
	s, err := lab.open(inventoryFile, qemuEngine(lab))
	if err != nil {
		return nil, err
	}
	return s, nil
}

func (l Lab) open(inventory string, e engine) (provider, error) {
	s, err := vm.NewProvider(l.dir, inventory, recordsFile, driver{e, l.machines})
	if err != nil {
		return provider{}, err
	}
	for _, m := range s.Written.Machines {
		if _, err := place(vm.Machine{Address: m.Address, MAC: m.MAC}); err != nil {
			return provider{}, fmt.Errorf("%s: %s: %w", s.Written.Path, m.Name, err)
		}
	}
	return provider{s, l.machines, e}, nil
}

type provider struct {
	*vm.Provider
	machines hypervisor.Lab
	engine   engine
}

// Locate names no nodes while the lab is off, because their addresses mean something else without its proxy.
func (s provider) Locate(ctx context.Context, r *clusterdir.Run) (clusterdir.Location, error) {
	status, err := s.machines.Enter(ctx, s.routes())
	if err != nil {
		return clusterdir.Location{}, err
	}
	location, err := s.Provider.Locate(ctx, r)
	if status.Proxy == "" {
		return clusterdir.Location{Machines: location.Machines}, err
	}
	location.Proxy = status.Proxy
	location.Entrances = status.Entrances
	return location, err
}

func (s provider) List(ctx context.Context, r *clusterdir.Run, v clusterdir.View, image clusterdir.Image) (platform.Listing, error) {
	listing, err := s.Provider.List(ctx, r, v, image)
	listing.LostHint = "to start an empty cluster, first run " + hints.Quote("imagebuild", "lab", "remove", string(r.Dir))
	listing.BootWarnings = s.engine.warnings()
	return listing, err
}

// PlanTeardown ends with what [Lab.Remove] does to the machines.
func (s provider) PlanTeardown(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (platform.Teardown, error) {
	t, err := s.Provider.PlanTeardown(ctx, r, v)
	state := r.Dir.Path(stateDir)
	if _, missing := os.Lstat(state); missing == nil {
		lab := Lab{r.Dir, s.machines}
		t.Destroy = append(t.Destroy, clusterdir.Step{Title: "Stop the lab, and delete " + state + ".", Do: lab.deleteState})
	}
	return t, err
}
