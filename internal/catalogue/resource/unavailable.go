package resource

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Unavailable takes the place of a resource that a container cannot have, in the baselines of the platform container. It
// renders nothing. Its control never passes: it is reported as not applicable, unless another of its resources fails.
type Unavailable struct {
	Name  string `yaml:"name" json:"name"`   // the replaced resource, such as "sysctl:kernel.sysrq"
	Needs string `yaml:"needs" json:"needs"` // what the container lacks: "kernel", "disk" or "firmware"
}

// What a machine has, and a container lacks.
const (
	needsKernel   = "kernel"
	needsDisk     = "disk"
	needsFirmware = "firmware"
)

var containerLacks = map[string]string{
	needsKernel:   "it shares the kernel of its host",
	needsDisk:     "its file systems are directories of its host",
	needsFirmware: "it has no firmware, no TPM and no other devices",
}

// MachineNeeds returns what a resource needs of a machine because of its kind, or "".
func MachineNeeds(r control.Resource) string {
	switch r := r.(type) {
	case *Sysctl:
		if !strings.HasPrefix(r.Name, "net.ipv") { // Each network namespace has its own.
			return needsKernel
		}
	case *KernelFact:
		if !strings.HasPrefix(r.Path, "/proc/net/") {
			return needsKernel
		}
	case *KernelArgument, *KernelArgumentsAbsent, *KernelModule, *CPUVulnerabilities, *Swap, *Clock,
		*AppArmorProfile, *AppArmorProcess, *SELinux:
		return needsKernel
	case *SecureBoot, *TPM, *Measured:
		return needsFirmware
	case *Mount:
		if r.Verity || strings.HasPrefix(r.What, "/dev/") {
			return needsDisk
		}
	case *Mounts:
		if r.Apart || r.Encrypted {
			return needsDisk
		}
	}
	return ""
}

func (u *Unavailable) Key() control.Key { return control.Key{Kind: "unavailable", Name: u.Name} }

func (u *Unavailable) Validate() error {
	var r require
	r.that(u.Name != "", "name is empty")
	r.that(containerLacks[u.Needs] != "", "needs %q is not one of kernel, disk, firmware", u.Needs)
	return r.err()
}

func (u *Unavailable) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (u *Unavailable) Verify(context.Context, host.Host, control.Stage) []control.Observation {
	return []control.Observation{{
		Resource: u.Key(), Layer: control.OnDisk, Outcome: control.NotApplicable, Needed: true,
		Source: u.Name, Want: Note, Got: "a container cannot meet this control: " + containerLacks[u.Needs],
	}}
}
