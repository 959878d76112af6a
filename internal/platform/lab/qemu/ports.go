package qemu

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// SecondMAC returns the address of the second port of a machine with this lease.
func SecondMAC(l *network.Lease) network.MAC {
	mac := l.MAC
	mac[2]++
	return mac
}

// secondPort joins both ports and the machine's cable in a hub of QEMU.
func (m *Machine) secondPort() []string {
	if !m.config.SecondPort {
		return nil
	}
	return []string{
		"-netdev", "hubport,id=uplink,hubid=0,netdev=net",
		"-netdev", "hubport,id=hub0,hubid=0", "-netdev", "hubport,id=hub1,hubid=0",
		"-device", portCard(1, SecondMAC(m.lease)) + ",romfile=",
	}
}

// portCard states a speed, because the bonding driver asks for one.
func portCard(port int, mac network.MAC) string {
	return fmt.Sprintf("virtio-net-pci,id=port%d,netdev=hub%[1]d,mac=%s,speed=1000,duplex=full", port, mac)
}

// SetLink plugs port 0 or 1 of a machine with two ports in, or pulls its cable. The guest sees the link change.
func (m *Machine) SetLink(ctx context.Context, port int, up bool) error {
	return m.monitor.execute(ctx, "set_link", map[string]any{"name": fmt.Sprint("port", port), "up": up}, nil)
}
