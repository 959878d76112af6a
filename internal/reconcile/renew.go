package reconcile

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform"
)

// This file gives running nodes the directory's image and node.hcl.

func list(nodes []clusterdir.Node) string { return strings.Join(clusterdir.Names(nodes), ", ") }

// stays reports whether the directory describes a node, and this run does not replace it.
func (u *up) stays(v clusterdir.View, n clusterdir.Node) bool {
	return v.Describes(n) && !slices.Contains(u.Options.Replace, n.Name)
}

func (u *up) withOtherImage(v clusterdir.View) []clusterdir.Node {
	return v.Select(func(n clusterdir.Node) bool {
		return u.stays(v, n) && n.RootHash() != "" && n.RootHash() != u.Image.RootHash
	})
}

func (u *up) withOtherConfig(ctx context.Context, v clusterdir.View) ([]clusterdir.Node, error) {
	var outdated []clusterdir.Node
	for _, n := range v.Select(clusterdir.Node.Answers) {
		// A node that waits for its first certificate has no node.hcl in effect yet.
		if !u.stays(v, n) || n.Status.ConfigDigest == "" {
			continue
		}
		wanted, err := u.Provider.NodeConfig(ctx, u.Run, n)
		if err != nil {
			return nil, err
		}
		if wanted != nil && node.Digest(wanted) != n.Status.ConfigDigest {
			outdated = append(outdated, n)
		}
	}
	return outdated, nil
}

// renewals returns at most one action of each kind.
func (u *up) renewals(f observedState) (rollouts, reloads []Action) {
	otherImage := u.withOtherImage(f.view)
	if group := f.machines.Group; group != nil {
		outdated := slices.Concat(otherImage, f.otherConfig)
		if group.ConfigMayChange {
			outdated = f.view.Nodes
		}
		if len(outdated) == 0 || !isEstablished(f.view) {
			return nil, nil
		}
		step := clusterdir.Step{Title: "Replace each machine that has another image or node.hcl, one at a time.", NeedsImage: true,
			Do: func(ctx context.Context) error { return u.replaceMachines(ctx, group) }}
		return []Action{{Step: step, Kind: kindRollout, Stops: clusterdir.Names(outdated)}}, nil
	}
	if len(otherImage) > 0 {
		step := clusterdir.Step{Title: fmt.Sprintf("Upgrade %s in place, and reboot one at a time.", list(otherImage)), NeedsImage: true, Do: u.upgrade}
		rollouts = append(rollouts, Action{Step: step, Kind: kindRollout, Stops: clusterdir.Names(otherImage)})
	}
	if len(f.otherConfig) > 0 {
		step := clusterdir.Step{Title: fmt.Sprintf("Reload the changed node.hcl on %s, one at a time.", list(f.otherConfig)), Do: u.reload}
		reloads = append(reloads, Action{Step: step, Kind: kindReload, Stops: clusterdir.Names(f.otherConfig)})
	}
	return rollouts, reloads
}

// cannotSpareNode reports whether the cluster is meant to be so small that each restart interrupts it, and is.
func (u *up) cannotSpareNode(v clusterdir.View) bool {
	return u.Provider.Cluster().Size < 3 && len(v.Nodes) < 3
}

// unsealThemselves reports whether all nodes do so now, and with the image of the directory.
func (u *up) unsealThemselves(v clusterdir.View) bool {
	isReady := func(n clusterdir.Node) bool { return n.Answers() && n.Status.SelfUnseal.IsReady() }
	if len(v.Select(isReady)) < len(v.Nodes) {
		return false
	}
	next, err := bake.Expected(u.Dir)
	return err == nil && next.Parameters[baseline.SelfUnseal] == "tpm"
}

// change returns the arguments of a command that changes nodes without a further question.
func (u *up) change(arguments ...string) []string {
	return append(arguments, "--yes", "--timeout", u.Options.Timeout.String())
}

// configFlags writes the node.hcl files of nodes, and returns the flags that name them.
func (u *up) configFlags(ctx context.Context, nodes ...clusterdir.Node) ([]string, error) {
	const dir = clusterdir.OutDir + "/nodes"
	if err := os.MkdirAll(u.Dir.Path(dir), 0o755); err != nil {
		return nil, err
	}
	var flags []string
	for _, n := range nodes {
		content, err := u.Provider.NodeConfig(ctx, u.Run, n)
		if err != nil {
			return nil, err
		}
		name := fmt.Sprintf("%s/%.12s.hcl", dir, strings.TrimPrefix(node.Digest(content), "sha256:"))
		if content == nil || slices.Contains(flags, name) {
			continue
		}
		if err := atomicfile.WriteFile(u.Dir.Path(name), content, 0o644); err != nil {
			return nil, err
		}
		flags = append(flags, "--node-config", name)
	}
	return flags, nil
}

func (u *up) upgrade(ctx context.Context) error {
	v, err := u.unsealer.observe(ctx)
	if err != nil {
		return err
	}
	if isEstablished(v) && !u.cannotSpareNode(v) && !u.hasOldServers(v) {
		return u.rollOut(ctx, v, "--in-place", "--api-port", fmt.Sprint(v.APIPort()), "--size", strconv.Itoa(u.Provider.Cluster().Size))
	}
	// A rollout needs a token, a quorum without each node, and an agent on each member.
	return u.inTurn(ctx, v, u.withOtherImage(v), func(clusterdir.Node) ([]string, error) {
		return []string{"node", "upgrade", clusterdir.ImageDir}, nil
	})
}

func (u *up) replaceMachines(ctx context.Context, group *platform.Group) error {
	v, err := u.unsealer.observe(ctx)
	if err != nil {
		return err
	}
	scripts, err := group.Rollout(ctx)
	if err != nil {
		return err
	}
	config, err := filepath.Abs(scripts.NodeConfig)
	if err != nil {
		return err
	}
	arguments := []string{"--size", strconv.Itoa(u.Provider.Cluster().Size), "--node-config", config, "--add", scripts.Add, "--"}
	return u.rollOut(ctx, v, append(arguments, scripts.Destroy...)...)
}

func (u *up) rollOut(ctx context.Context, v clusterdir.View, how ...string) error {
	configs, err := u.configFlags(ctx, v.Nodes...)
	if err != nil {
		return err
	}
	arguments := slices.Concat(u.change("rollout", clusterdir.ImageDir), configs, how)
	return u.Execute(ctx, clusterdir.Command{Arguments: arguments, Login: clusterdir.RolloutLogin})
}

func (u *up) reload(ctx context.Context) error {
	v, err := u.unsealer.observe(ctx)
	if err != nil {
		return err
	}
	outdated, err := u.withOtherConfig(ctx, v)
	if err != nil {
		return err
	}
	return u.inTurn(ctx, v, outdated, func(n clusterdir.Node) ([]string, error) {
		flags, err := u.configFlags(ctx, n)
		return append([]string{"node", "reload"}, flags...), err
	})
}

// inTurn runs a command for one node after the other, the active node last. A node that has served must serve again before
// the next one's turn.
func (u *up) inTurn(ctx context.Context, v clusterdir.View, nodes []clusterdir.Node, command func(clusterdir.Node) ([]string, error)) error {
	slices.SortStableFunc(nodes, func(a, b clusterdir.Node) int { return importance(a) - importance(b) })
	for _, n := range nodes {
		arguments, err := command(n)
		if err != nil {
			return err
		}
		arguments = append(arguments, "--node", n.Address)
		if u.cannotSpareNode(v) {
			arguments = append(arguments, "--risk-quorum")
		}
		if err := u.Execute(ctx, clusterdir.Command{Arguments: u.change(arguments...)}); err != nil {
			return err
		}
		if !n.Serves() {
			continue
		}
		if err := u.awaitService(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

func importance(n clusterdir.Node) int {
	switch {
	case n.IsActive():
		return 2
	case n.Serves():
		return 1
	}
	return 0
}
