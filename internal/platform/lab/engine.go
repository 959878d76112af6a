package lab

import (
	"context"
	"errors"
	"os/exec"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/platform/vm"
)

// engine is what differs between containers and virtual machines.
type engine interface {
	// Check finds what this computer lacks.
	Check(context.Context) error
	create(ctx context.Context, name, image string, seed []byte) error
	// launch starts the background process with what it needs to run such machines.
	launch(*exec.Cmd) error
	// warnings are shown before machines start.
	warnings() []string
}

type nspawn Lab

func (nspawn) Check(ctx context.Context) error { return container.Check(ctx) }

func (n nspawn) create(ctx context.Context, name, image string, seed []byte) error {
	return n.machines.Container(name).Create(ctx, image, seed)
}

func (nspawn) launch(cmd *exec.Cmd) error { return container.Start(cmd) }

func (nspawn) warnings() []string { return []string{control.ContainerWarning} }

type qemuEngine Lab

func (qemuEngine) Check(context.Context) error {
	return errors.Join(hypervisor.Check(), vm.CheckFirmware())
}

func (q qemuEngine) create(ctx context.Context, name, image string, seed []byte) error {
	firmware, err := vm.Firmware(q.dir)
	if err != nil {
		return err
	}
	return q.machines.Create(ctx, name, hypervisor.Parts{Image: image, Seed: seed, Firmware: firmware, SeedAsCredentials: bake.IsGiven(q.dir)})
}

func (qemuEngine) launch(cmd *exec.Cmd) error { return cmd.Start() }

func (qemuEngine) warnings() []string {
	if !qemu.Emulated(qemu.AMD64) {
		return nil
	}
	return []string{"KVM is not available, so QEMU emulates the processors, and a boot takes minutes."}
}
