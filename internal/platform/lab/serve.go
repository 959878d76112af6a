package lab

import (
	"context"
	"log/slog"
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// Serve is the background process of the lab whose machines are in the folder state. The machines can reach those ports
// of this computer that the directory's node.hcl names.
func Serve(ctx context.Context, state string, log *slog.Logger) error {
	dir := clusterdir.Directory(filepath.Dir(state))
	return hypervisor.Lab(state).Serve(ctx, log, func(port uint16) bool {
		isNamed, err := namesHostPort(dir, port)
		if err != nil {
			log.Warn("a connection to this computer was refused", "port", port, "error", err)
		}
		return isNamed
	})
}

// namesHostPort reads the directory each time, because a reload changes node.hcl without telling the lab.
func namesHostPort(dir clusterdir.Directory, port uint16) (bool, error) {
	file := inventoryFile
	if (Containers{}).Recognizes(dir) {
		file = containersFile
	}
	image, err := bake.Expected(dir)
	if err != nil {
		return false, err
	}
	described, err := machines.Open(dir, file, image)
	if err != nil {
		return false, err
	}
	byName := node.EgressRule{Name: network.HostName, Port: port}
	byAddress := node.EgressRule{Network: netip.PrefixFrom(network.Host, network.Host.BitLen()), Port: port}
	return slices.ContainsFunc(described.Written.Machines, func(m inventory.Machine) bool {
		rules := m.Config.EgressRules("")
		return slices.Contains(rules, byName) || slices.Contains(rules, byAddress)
	}), nil
}
