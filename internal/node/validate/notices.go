package validate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/threshold"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Notices returns what is allowed, but probably not meant.
func Notices(config *node.Config, baked render.Baked) (notices []Finding) {
	if config.Logs == nil && baked.LogShipping {
		notices = append(notices, Finding{Message: "the journal is not shipped: node.hcl has no logs block"})
	}
	if n := config.Network; n != nil && withoutResolver(n) {
		notices = append(notices, Finding{
			Message: "the node cannot resolve host names: the network block has neither DNS servers nor DHCP",
			Hint:    "add a nameservers block, unless node.hcl and the image's time source use addresses only",
		})
	}
	if config.Server != nil {
		notices = append(notices, findings(config.Server.Notices)...)
	}
	return notices
}

func withoutResolver(n *netconf.Network) bool {
	learns := func(i netconf.Interface) bool { return i.DHCP4 || i.DHCP6 || i.AcceptRA }
	list := n.Interfaces()
	return len(list) > 0 && !slices.ContainsFunc(list, learns) && (n.Nameservers == nil || len(n.Nameservers.Addresses) == 0)
}

// zoneNotice announces the one setting that a node adds to the printed configuration.
func zoneNotice(config *node.Config) []Finding {
	const key = "autopilot_redundancy_zone"
	if config.License == nil || config.Server == nil || config.Server.Top().Block(settings.Raft).Get(key) != nil {
		return nil
	}
	return []Finding{{
		Message: "in a cloud, the node uses its zone as " + key + ", and the cluster then keeps only one voter in each zone",
		Hint:    `unless the members are in three zones or more, set ` + key + ` = "" in storage "raft" of the server block`,
	}}
}

// PluginSeals are the seals that OpenBao can have as plugins.
var PluginSeals = []string{"awskms", "azurekeyvault", "gcpckms", "ocikms", "pkcs11"}

// sealNotices announces a seal that cannot work. A missing plugin is no mistake, because a provisioner may have copied
// one that the parameters do not list. Neither is a closed firewall, with which the server starts and stays sealed.
func (n Node) sealNotices() (notices []Finding) {
	sealsArePlugins := n.knowsOpenBao() && release.SealPlugins.In(n.OpenBao)
	for _, seal := range n.Config.Seal.All() {
		if sealsArePlugins && seal.Plugin == "" && slices.Contains(PluginSeals, seal.Type) {
			notices = append(notices, Finding{
				Message: fmt.Sprintf("OpenBao %s has the seal %s as a plugin, which the image does not list", n.OpenBao, seal.Type),
				Hint:    "unless a provisioner has copied the plugin, bake it with a plugin block of the type " + plugins.KMS,
			})
		}
	}
	for _, d := range n.Config.Destinations("") {
		if d.Key == "seal" && n.firewallDrops(d) {
			notices = append(notices, Finding{
				Message: "the server cannot reach its seal: firewall.egress does not allow " + d.Host,
				Hint:    "add its address or its network to firewall.egress",
			})
		}
	}
	return notices
}

// staticKeyNotice warns of a static seal whose key a seed would carry. A disabled seal and a previous key count too,
// because they open the data until the change has ended, and older snapshots for ever.
func staticKeyNotice(config *node.Config) []Finding {
	var credentials []string
	for _, seal := range config.Seal.All() {
		for _, file := range seal.Files {
			if kind, name := file.Reference.Split(); seal.Type == "static" && kind == "credential" {
				credentials = append(credentials, name)
			}
		}
	}
	if credentials == nil {
		return nil
	}
	return []Finding{{
		Message: "a seed is not encrypted, so it exposes the key of the static seal (" + strings.Join(credentials, ", ") +
			"): whoever reads the seed and the server's data can decrypt every secret, and on a rack both are in one machine",
		Hint: "use a seal whose key stays outside the machine, such as transit, kmip or shamir, or guard the seed and " +
			"the disks like the secrets themselves: see imagebuild help static-seal",
	}}
}

// Omissions names what a file lacks to be fit for production, and what init would have written or warned of.
func Omissions(config *node.Config, image Image) (notices []Finding) {
	if config.Snapshot == nil {
		notices = append(notices, Finding{
			Message: "the node takes no backups: node.hcl has no snapshot block",
			Hint:    "add one to the file of every node: see imagebuild help node-config",
		})
	}
	if b := config.Bootstrap; b != nil {
		if err := threshold.CheckLoss(b.Threshold, len(b.Shares)); err != nil {
			notices = append(notices, Finding{
				Message: "bootstrap: " + err.Error(),
				Hint:    "write three share blocks or more, and remove threshold; if the cluster exists, add a holder with imagebuild rekey start",
			})
		}
	}
	if config.Operator == nil && image.hasNoShell() {
		notices = append(notices, Finding{
			Message: "nobody can read the node's logs, fetch its backups or upgrade it in place: it has no shell, and node.hcl has no operator block",
			Hint:    "add one with the networks of your workstations in clients: see imagebuild help node-config",
		})
	}
	return notices
}
