package reconcile

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/operate/slotimage"
)

// This file gives nodes the directory's image with package rollout.

func (u *up) upgrade(ctx context.Context) error {
	v, err := u.unsealer.observe(ctx)
	if err != nil {
		return err
	}
	image, disk, err := slotimage.Open(u.Dir.Path(clusterdir.ImageDir))
	if err != nil {
		return err
	}
	defer disk.Close()
	request := nodeops.Upgrade{Image: image}

	// A rollout needs a token, and a quorum without each node.
	canRollOut := v.IsEstablished() && !u.cannotSpareNode(v) && !hasOldServers(u.Run, v)
	if !canRollOut {
		return u.upgradeNodes(ctx, request)
	}
	return u.rollOut(ctx, v, rollout.Files{InPlace: true}, func(r *rollout.Rollout) {
		r.InPlace = rollout.NodeSlots{Session: v.Session, Runner: u.runner(), Request: request}
	})
}

func (u *up) replaceMachines(ctx context.Context, prepare func(context.Context) (rollout.Replacement, error)) error {
	v, err := u.unsealer.observe(ctx)
	if err != nil {
		return err
	}
	scripts, err := prepare(ctx)
	if err != nil {
		return err
	}
	var files rollout.Files
	if scripts.NodeConfig != "" {
		files.NodeConfigs = []string{scripts.NodeConfig}
	}
	return u.rollOut(ctx, v, files, func(r *rollout.Rollout) {
		r.ReplaceWith(scripts, u.runScript)
		r.Audit = removal.MemberAudit{Audit: backups.AuditSaver(u.Run), Session: v.Session, Announced: true}
	})
}

func (u *up) runScript(ctx context.Context, argv, variables []string) error {
	return u.Execute(ctx, clusterdir.Command{Program: argv[0], Arguments: argv[1:], Environment: variables})
}

// rollOut runs a rollout. setMethod sets how the nodes get the image.
func (u *up) rollOut(ctx context.Context, v clusterdir.View, files rollout.Files, setMethod func(*rollout.Rollout)) error {
	target, err := u.readTarget(ctx, v, files)
	if err != nil {
		return err
	}
	login, err := u.Login(ctx, clusterdir.RolloutLogin)
	if err != nil {
		return err
	}
	defer login.Close()
	source, err := u.Source(v, login)
	if err != nil {
		return err
	}
	r := rollout.New(source, target, u.Options.Timeout, u.Say)
	r.Size = u.Provider.Cluster().Size
	r.OtherSize = "change the number of machines in " + string(u.Dir)
	setMethod(r)
	return r.Apply(ctx)
}

// readTarget adds the directory's image and the node.hcl of each node to the files, and reads them.
func (u *up) readTarget(ctx context.Context, v clusterdir.View, files rollout.Files) (rollout.Target, error) {
	files.Image = u.Dir.Path(clusterdir.ImageDir)
	for _, n := range v.Nodes {
		file, err := u.writeNodeConfig(ctx, n)
		if err != nil {
			return rollout.Target{}, err
		}
		if file != "" && !slices.Contains(files.NodeConfigs, file) {
			files.NodeConfigs = append(files.NodeConfigs, file)
		}
	}
	return files.ReadTarget(u.Say)
}

// writeNodeConfig returns the path of a node's node.hcl, or "" if the directory does not describe the node. The file lets
// the user look up the lines that messages name.
func (u *up) writeNodeConfig(ctx context.Context, n clusterdir.Node) (string, error) {
	content, err := u.Provider.NodeConfig(ctx, u.Run, n)
	if err != nil || content == nil {
		return "", err
	}
	digest := strings.TrimPrefix(node.Digest(content), "sha256:")
	file := u.Dir.Path(fmt.Sprintf("%s/nodes/%.12s.hcl", clusterdir.OutDir, digest))
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return "", err
	}
	return file, atomicfile.WriteFile(file, content, 0o644)
}
