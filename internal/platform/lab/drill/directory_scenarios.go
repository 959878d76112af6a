package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

func (c *directoryCluster) scenarios() map[string]scenario {
	attachSeed := Step{Name: newCertificates.Name, Does: "restarts the node with its seed, which contains node.hcl and the CAs"}
	return map[string]scenario{
		lostQuorum:          {stage: c.loseQuorum, steps: []Step{newMachines.by(c.replaceLeftOut)}},
		changedAddresses:    needsImage("imagebuild up does not move a machine to another address"),
		lostCluster:         {stage: c.loseAll},
		lostLogins:          {stage: c.loseLogins, check: c.requireNoException},
		newCA:               needsImage("it would replace the directory's own CA"),
		expiredCertificates: {stage: c.expireAll},
		fullDisk:            needsImage("it would fill this computer's disk"),
		failedNode:          {stage: c.detachSeed, steps: []Step{attachSeed.by(c.attachSeed)}},
	}
}

func needsImage(reason string) scenario {
	return scenario{refusal: hints.With(errors.New("the lab of a directory cannot stage this drill, because "+reason),
		"practise it in the lab of `imagebuild lab up IMAGE`")}
}

func (c *directoryCluster) kill(ctx context.Context, names []string) error {
	return each(names, func(_ int, name string) error { return c.machines.Kill(ctx, name) })
}

// loseQuorum lets the survivor catch up first, because no procedure can save a write that only the lost members have.
func (c *directoryCluster) loseQuorum(ctx context.Context) (string, error) {
	survivor := c.view.Nodes[0]
	if err := c.admin.awaitReplication(ctx, survivor.Host()); err != nil {
		return "", err
	}
	lost := clusterdir.Names(c.view.Nodes[1:])
	return fmt.Sprintf("%s are off. Treat them as gone for good. Only %s is left.", list(lost), survivor.Name), c.kill(ctx, lost)
}

func (c *directoryCluster) replaceLeftOut(ctx context.Context) error {
	v, err := c.run.Observe(ctx)
	if err != nil {
		return err
	}
	if !v.Serves() {
		return hints.With(errors.New("the cluster is unavailable, so no new machine could join it"), "recover and unseal it first")
	}
	// up replaces one machine in a run, and then fails because of those that are still left out.
	for _, name := range clusterdir.Names(v.Select(v.IsLeftOut)) {
		err = c.machines.Replace(ctx, name)
		if err != nil && !c.serves(ctx, name) {
			return err
		}
	}
	return err
}

func (c *directoryCluster) serves(ctx context.Context, name string) bool {
	v, _ := c.run.Observe(ctx) // After an error, no node serves.
	return slices.Contains(clusterdir.Names(v.Select(clusterdir.Node.Serves)), name)
}

func (c *directoryCluster) loseAll(ctx context.Context) (string, error) {
	if err := backups.BeforeChange(c.run).Do(ctx); err != nil {
		return "", fmt.Errorf("take a backup: %w", err)
	}
	names := clusterdir.Names(c.view.Nodes)
	story := fmt.Sprintf("All machines are off. Treat their disks as lost. The newest backup is in %s.", c.run.Dir.Path(backups.CopiesDir))
	return story, c.kill(ctx, names)
}

func (c *directoryCluster) loseLogins(ctx context.Context) (story string, err error) {
	root := c.admin
	root.Token, err = c.generateRoot(ctx)
	if err != nil {
		return "", fmt.Errorf("generate a root token: %w", err)
	}
	story, err = loseLogins(ctx, root.api, cmp.Or(c.run.Provider.Cluster().AuthMount, "cert"), root.CA)
	notRevoked := root.api(context.WithoutCancel(ctx), http.MethodPut, "auth/token/revoke-self", nil, nil)
	return story, errors.Join(err, notRevoked)
}

// requireNoException returns an error while a node allows what only a recovery needs.
func (c *directoryCluster) requireNoException(context.Context) error {
	for _, n := range c.view.Nodes {
		for _, notice := range n.Status.Notices {
			if !keys.IsUsualNotice(c.run.Dir, notice) {
				return fmt.Errorf("%s: %s", n.Name, notice)
			}
		}
	}
	return nil
}

// expireAll installs certificates that last only as long as their installation, because a node refuses an expired one.
func (c *directoryCluster) expireAll(ctx context.Context) (string, error) {
	root, err := pki.OpenRoot(c.run.Dir.Path(clusterdir.KeysDir))
	if err != nil {
		return "", err
	}
	lifetime := 3 * time.Minute // The processors may be emulated.
	if c.run.Provider.Cluster().InContainers {
		lifetime = 20 * time.Second
	}
	for _, n := range c.view.Nodes {
		if err := installCertificate(ctx, root, n.Node, lifetime); err != nil {
			return "", fmt.Errorf("%s: %w", n.Name, err)
		}
	}
	c.run.Say(fmt.Sprintf("The nodes' certificates expire in %s.", lifetime))
	return "The nodes have not renewed their certificates, which have expired.", wait.Sleep(ctx, lifetime)
}

func installCertificate(ctx context.Context, root *pki.Root, n *nodeclient.Node, lifetime time.Duration) error {
	request, err := nodeclient.Call[messages.SigningRequest](ctx, n, operator.RequestCertificate, nil, nodeclient.Options{})
	if err != nil {
		return err
	}
	key, err := pki.ParseRequest([]byte(request.Request))
	if err != nil {
		return err
	}
	signed, err := root.SignNode(key, slices.Concat(request.Names, request.Unlisted), lifetime)
	if err != nil {
		return err
	}
	chain := messages.InstallParameters{Chain: string(root.Chain(signed))}
	_, err = nodeclient.Call[messages.Outcome](ctx, n, operator.InstallCertificate, chain, nodeclient.Options{})
	return err
}

func (c *directoryCluster) detachSeed(ctx context.Context) (string, error) {
	name, err := c.restartLast(ctx, true)
	return name + " has had a power cut, and its server does not come back.", err
}

func (c *directoryCluster) attachSeed(ctx context.Context) error {
	_, err := c.restartLast(ctx, false)
	return err
}

func (c *directoryCluster) restartLast(ctx context.Context, withoutSeed bool) (name string, err error) {
	location, err := c.run.Provider.Locate(ctx, c.run)
	if err != nil {
		return "", err
	}
	for _, address := range location.Nodes {
		name = location.Names[address]
	}
	return name, c.machines.Restart(ctx, name, withoutSeed)
}
