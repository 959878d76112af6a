package onlab

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/onvm"
	"github.com/strongroom/strongroom/internal/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/lab/network"
)

// driver implements [onvm.Hypervisor].
type driver struct {
	engine
	lab hypervisor.Lab
}

func (d driver) State(ctx context.Context, m onvm.Machine) (onvm.State, error) {
	exists, err := d.lab.Has(m.Label)
	if !exists {
		return onvm.Absent, err
	}
	status, err := d.lab.Status(ctx)
	if slices.Contains(status.On, m.Label) {
		return onvm.On, nil
	}
	return onvm.Off, err
}

func (d driver) Restarts(ctx context.Context, m onvm.Machine) (int, error) {
	status, err := d.lab.Status(ctx)
	return status.Restarts[m.Label], err
}

func (d driver) Create(ctx context.Context, r *road.Run, m onvm.Machine, seed []byte) ([]road.Task, error) {
	image, err := filepath.Abs(r.Dir.Path(road.ImageDir + "/disk.raw"))
	if err != nil {
		return nil, err
	}
	if err := d.create(ctx, m.Label, image, seed); err != nil {
		return nil, err
	}
	return nil, d.SwitchOn(ctx, r, m)
}

func (d driver) SwitchOn(ctx context.Context, r *road.Run, m onvm.Machine) error {
	placed, err := place(m)
	if err != nil {
		return err
	}
	placed.Alone = r.Site.Cluster().Size == 1
	return d.lab.SwitchOn(ctx, placed, d.commandLine(r.Program, "lab", "serve", string(d.lab)))
}

func (d driver) Destroy(ctx context.Context, _ *road.Run, m onvm.Machine) ([]road.Task, error) {
	return nil, d.lab.Destroy(ctx, m.Label)
}

func (driver) Tidy(onvm.Machine) error { return nil }

func (d driver) Console(m onvm.Machine) string { return d.lab.Console(m.Label) }

func place(m onvm.Machine) (hypervisor.Machine, error) {
	address, err := netip.ParseAddr(m.Address)
	if err != nil || !network.Machines.Contains(address) {
		return hypervisor.Machine{}, hints.With(fmt.Errorf("%s is not an address of the lab's machines", m.Address),
			"choose one in "+network.Machines.String())
	}
	mac, err := net.ParseMAC(m.MAC)
	if err != nil {
		return hypervisor.Machine{}, err
	}
	return hypervisor.Machine{Name: m.Label, Address: address, MAC: network.MAC(mac)}, nil
}
