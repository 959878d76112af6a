package failover

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// Node is what a node, or an image, can do. What is unknown is not compared.
type Node struct {
	Server server.Product // zero: the files of audit devices are not checked
	Leases LeaseTimes
	// Declared are the audit devices in the configuration of OpenBao; empty: unknown, or the server is Vault.
	Declared auditdevice.Table
	// Plugins returns the SHA-256 of each file in the directory of plugins, by its name there; nil: unknown.
	Plugins func(context.Context) (map[string]string, error)
	// Owns reports whether the server can write to a file, or create files in a directory, that exists; nil: none does.
	Owns func(path string) bool
	// Connect tries the socket of an audit device; nil: sockets are not checked.
	Connect  func(ctx context.Context, network, address string) error
	Tolerate []string // kinds
}

// Obstacle is something that would fail or be lost if the node became active.
type Obstacle struct {
	Kind         Kind
	Reason, Hint string
	// Fatal means that the node would certainly fail at something that the active node does now. Other obstacles may
	// affect all members alike, so they must neither take a member out of service nor keep a new one from joining.
	Fatal bool
}

// Obstacles returns what stands in the way of a node, in a stable order. A conflict of audit devices cannot be
// tolerated, because a cluster of such nodes has no active node.
func (n Needs) Obstacles(ctx context.Context, node Node) []Obstacle {
	tolerable := slices.Concat(n.auditObstacles(ctx, node), n.auditChanges(ctx, node), n.pluginObstacles(ctx, node),
		node.Leases.Against(n.Leases))
	isTolerated := func(o Obstacle) bool { return slices.Contains(node.Tolerate, string(o.Kind)) }
	return append(n.auditConflicts(node), slices.DeleteFunc(tolerable, isTolerated)...)
}

func (n Needs) auditObstacles(ctx context.Context, node Node) (found []Obstacle) {
	unopened := 0
	for _, name := range n.devices.Paths() {
		switch d := n.devices[name]; {
		case d.Type == "file" && node.Server.Audit != "":
			if why := node.cannotOpen(d); why != "" {
				unopened++
				found = append(found, Obstacle{Kind: Audit, Reason: "the audit device " + name + " " + why,
					Hint: "enable a device that every member can use, such as syslog or a file directly in " +
						node.Server.Audit + ", and then " + node.removal(name)})
			}
		case !node.replaces(name, n.devices) && node.cannotConnect(ctx, d):
			found = append(found, Obstacle{Kind: Audit,
				Reason: "the node cannot connect to the socket of the audit device " + name,
				Hint: "start its receiver on another machine and add that to firewall.egress in node.hcl, or " +
					"enable another device and " + node.removal(name)})
		}
	}
	// Sockets alone are never fatal, because their receivers may be down for all members.
	noneUsable := unopened > 0 && len(found) == len(n.devices)
	for i := range found {
		found[i].Fatal = noneUsable
	}
	return found
}

// cannotOpen says why the server could not open the file of a device; empty: it could.
func (node Node) cannotOpen(d auditdevice.Device) string {
	file := strings.TrimSpace(cmp.Or(d.Options["file_path"], d.Options["path"]))
	if strings.EqualFold(file, "stdout") || strings.EqualFold(file, "discard") || file == "/dev/null" {
		return ""
	}
	owns := func(name string) bool { return node.Owns != nil && path.IsAbs(name) && node.Owns(name) }
	// A subdirectory is not enough: the server creates it with the mode of the file, and then cannot enter it.
	directory := path.Dir(file)
	if !slices.Contains([]string{node.Server.Audit, node.Server.Data, "/tmp"}, directory) && !owns(directory) {
		return "writes to " + file + ", which the node cannot create"
	}
	if mode, err := strconv.ParseUint(d.Options["mode"], 8, 32); err == nil && mode == 0 && !owns(file) {
		return "has mode 0000, so " + file + " would have to exist on the node"
	}
	return ""
}

func (n Needs) pluginObstacles(ctx context.Context, node Node) (found []Obstacle) {
	for _, name := range slices.Sorted(maps.Keys(n.mounts)) {
		// The other servers run it only because of an environment variable, which a node does not set.
		if m := n.mounts[name]; m.pendingRemoval() {
			found = append(found, Obstacle{Kind: Plugins, Hint: "disable the mount", Fatal: m.running,
				Reason: fmt.Sprintf("the mount %s uses the built-in plugin %s, which is pending removal", name, m.Type)})
		}
	}
	if len(n.plugins) == 0 || node.Plugins == nil {
		return found
	}
	files, err := node.Plugins(ctx)
	if err != nil {
		return append(found, Obstacle{Kind: Plugins, Reason: "cannot read the plugins of the node: " + hints.Render(err),
			Hint: "bake the image again"})
	}
	for _, p := range n.plugins {
		if why := p.missingFrom(files); why != "" {
			found = append(found, Obstacle{Kind: Plugins, Fatal: p.running,
				Reason: fmt.Sprintf("%s needs the plugin %s, %s", p.user, p.Name, why),
				Hint: "bake the program that the catalog names into the image with a plugin block, or stop using it; " +
					"to upgrade a plugin, bake both versions"})
		}
	}
	return found
}

func (p plugin) missingFrom(files map[string]string) string {
	own, there := files[p.Command]
	switch want := strings.ToLower(p.SHA256); {
	case p.Image != "":
		return "which is a container"
	case p.Command == "" && !slices.Contains(slices.Collect(maps.Values(files)), want):
		return "and the image contains no program with its SHA-256 " + want
	case p.Command != "" && !there:
		return "and the image does not contain " + p.Command
	case p.Command != "" && want != "" && own != want:
		return fmt.Sprintf("and %s in the image has the SHA-256 %s instead of %s", p.Command, own, want)
	}
	return ""
}

// Against returns an obstacle for each of these times that is shorter than the cluster's.
func (l LeaseTimes) Against(cluster LeaseTimes) (found []Obstacle) {
	for _, t := range []struct {
		name        string
		own, theirs int64
	}{{"max_lease_ttl", l.Max, cluster.Max}, {"default_lease_ttl", l.Default, cluster.Default}} {
		if t.own > 0 && t.own < t.theirs {
			found = append(found, Obstacle{Kind: Leases,
				Reason: fmt.Sprintf("the node's %s of %s would shorten tokens, leases and certificates: the cluster's is %s",
					t.name, span(t.own), span(t.theirs)),
				Hint: fmt.Sprintf("set %s to %s, both as a parameter of the image and in the server block of node.hcl if "+
					`it has the key; if the change is meant, add tolerate = ["leases"] to the join block`, t.name, span(t.theirs))})
		}
	}
	return found
}

func span(seconds int64) string {
	if seconds%3600 == 0 {
		return fmt.Sprint(seconds/3600, "h")
	}
	return fmt.Sprint(seconds, "s")
}
