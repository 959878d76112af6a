package onlab

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/deploy/road/onvm"
	"github.com/strongroom/strongroom/internal/lab/container"
	"github.com/strongroom/strongroom/internal/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/lab/vm"
)

// engine is what differs between containers and virtual machines.
type engine interface {
	// Check finds what this computer lacks.
	Check(context.Context) error
	create(ctx context.Context, name, image string, seed []byte) error
	// commandLine adds what the background process needs to run such machines.
	commandLine(argv ...string) []string
	// warnings are shown before machines start.
	warnings() []string
}

type nspawn Lab

func (nspawn) Check(ctx context.Context) error { return container.Check(ctx) }

func (n nspawn) create(ctx context.Context, name, image string, seed []byte) error {
	return n.machines.Container(name).Create(ctx, image, seed)
}

func (nspawn) commandLine(argv ...string) []string { return container.CommandLine(argv...) }

func (nspawn) warnings() []string { return []string{control.ContainerWarning} }

type qemu Lab

func (qemu) Check(context.Context) error {
	return errors.Join(hypervisor.Check(), onvm.CheckFirmware())
}

func (q qemu) create(ctx context.Context, name, image string, seed []byte) error {
	firmware, err := onvm.Firmware(q.dir)
	if err != nil {
		return err
	}
	return q.machines.Create(ctx, name, hypervisor.Parts{Image: image, Seed: seed, Firmware: firmware})
}

func (qemu) commandLine(argv ...string) []string { return argv }

func (qemu) warnings() []string {
	if !vm.Emulated(vm.AMD64) {
		return nil
	}
	return []string{"KVM is not available, so QEMU emulates the processors, and a boot takes minutes."}
}
