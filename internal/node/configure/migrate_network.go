package configure

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/node"
)

// dataUsedPath records that a node of an earlier release runs on the platform's network data, so that a detail which
// appears in them later does not move it to DHCP.
const dataUsedPath = "/var/lib/hostcheck/network-data-used"

// adapt returns the network for a platform's data. complete means that all the data could be converted.
func (nw network) adapt(ctx context.Context, data *cloud.Network, complete bool) node.AdaptedNetwork {
	if nw.ofEarlierRelease() {
		return nw.adaptAsEarlier(ctx, data, complete)
	}
	return node.AdaptNetwork(data.Network)
}

// ofEarlierRelease reports whether the node was created by a release that did not adapt a platform's network data.
func (nw network) ofEarlierRelease() bool {
	if _, err := os.Stat(filepath.Join(nw.root, dhcpIdentityPath)); err != nil {
		return nw.firstDHCPIdentity() == identityEarlier
	}
	return nw.dhcpIdentity() == identityEarlier
}

// adaptAsEarlier keeps the addresses and routes by which the members know such a node.
func (nw network) adaptAsEarlier(ctx context.Context, data *cloud.Network, complete bool) node.AdaptedNetwork {
	node.RankRoutesAsEarlier(&data.Network)
	if _, err := os.Stat(filepath.Join(nw.root, dataUsedPath)); err != nil {
		if reason := earlierRefusal(data, complete); reason != "" {
			message := "the node stays on DHCP to keep its address, because a release before 0.4.0 refused these data"
			return node.AdaptedNetwork{Lost: []string{message + " (" + reason + ")"}}
		}
		if err := atomicfile.WriteFile(filepath.Join(nw.root, dataUsedPath), nil, 0o644, atomicfile.Durable); err != nil {
			nw.log.WarnContext(ctx, "cannot note that the node uses the platform's network data", "error", err)
		}
	}
	adapted := node.AdaptNetwork(data.Network)
	var none netconf.Overrides
	overridden := func(s *netconf.Settings) bool { return s.DHCP4Overrides != none || s.DHCP6Overrides != none }
	if slices.ContainsFunc(adapted.AllSettings(), overridden) {
		adapted.Notes = append(adapted.Notes, "the identifier, the overrides and the metrics for DHCP are left out, "+
			"so that the node keeps the lease and the routes that it had before release 0.4.0")
	}
	for _, s := range adapted.AllSettings() {
		s.DHCP4Overrides = none
		s.DHCP6Overrides = none
	}
	return adapted
}

// earlierRefusal returns why an earlier release refused the data, or "".
func earlierRefusal(data *cloud.Network, complete bool) string {
	if !complete {
		return "a part of them cannot be converted"
	}
	return cmp.Or(data.NewForm, node.MistakeAsBlock(data.Network))
}
