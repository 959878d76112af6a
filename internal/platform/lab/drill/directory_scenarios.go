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

func (s *Session) kill(ctx context.Context, names []string) error {
	return each(names, func(_ int, name string) error { return s.machines.Kill(ctx, name) })
}

// loseQuorum lets the survivor catch up first, because no procedure can save a write that only the lost members have.
func (s *Session) loseQuorum(ctx context.Context) (string, error) {
	survivor := s.view.Nodes[0]
	if err := s.admin.awaitReplication(ctx, survivor.Host()); err != nil {
		return "", err
	}
	lost := clusterdir.Names(s.view.Nodes[1:])
	return fmt.Sprintf("%s are off. Treat them as gone for good. Only %s is left.", list(lost), survivor.Name), s.kill(ctx, lost)
}

func (s *Session) replaceLeftOut(ctx context.Context) error {
	v, err := s.run.Observe(ctx)
	if err != nil {
		return err
	}
	if !v.Serves() {
		return hints.With(errors.New("the cluster is unavailable, so no new machine could join it"), "recover and unseal it first")
	}
	// up replaces one machine in a run, and then fails because of those that are still left out.
	for _, name := range clusterdir.Names(v.Select(v.IsLeftOut)) {
		err = s.machines.Replace(ctx, name)
		if err != nil && !s.serves(ctx, name) {
			return err
		}
	}
	return err
}

func (s *Session) serves(ctx context.Context, name string) bool {
	v, _ := s.run.Observe(ctx) // After an error, no node serves.
	return slices.Contains(clusterdir.Names(v.Select(clusterdir.Node.Serves)), name)
}

func (s *Session) loseAll(ctx context.Context) (string, error) {
	if err := backups.BeforeChange(s.run).Do(ctx); err != nil {
		return "", fmt.Errorf("take a backup: %w", err)
	}
	names := clusterdir.Names(s.view.Nodes)
	story := fmt.Sprintf("All machines are off. Treat their disks as lost. The newest backup is in %s.", s.run.Dir.Path(backups.CopiesDir))
	return story, s.kill(ctx, names)
}

func (s *Session) loseLogins(ctx context.Context) (story string, err error) {
	root := s.admin
	root.Token, err = s.generateRoot(ctx)
	if err != nil {
		return "", fmt.Errorf("generate a root token: %w", err)
	}
	story, err = loseLogins(ctx, root.api, cmp.Or(s.run.Provider.Cluster().AuthMount, "cert"))
	notRevoked := root.api(context.WithoutCancel(ctx), http.MethodPut, "auth/token/revoke-self", nil, nil)
	return story, errors.Join(err, notRevoked)
}

// requireNoException returns an error while a node allows what only a recovery needs.
func (s *Session) requireNoException() error {
	for _, n := range s.view.Nodes {
		for _, notice := range n.Status.Notices {
			if !keys.IsUsualNotice(s.run.Dir, notice) {
				return fmt.Errorf("%s: %s", n.Name, notice)
			}
		}
	}
	return nil
}

// expireAll installs certificates that last only as long as their installation, because a node refuses an expired one.
func (s *Session) expireAll(ctx context.Context) (string, error) {
	root, err := pki.OpenRoot(s.run.Dir.Path(clusterdir.KeysDir))
	if err != nil {
		return "", err
	}
	lifetime := 3 * time.Minute // The processors may be emulated.
	if s.run.Provider.Cluster().InContainers {
		lifetime = 20 * time.Second
	}
	for _, n := range s.view.Nodes {
		if err := installCertificate(ctx, root, n.Node, lifetime); err != nil {
			return "", fmt.Errorf("%s: %w", n.Name, err)
		}
	}
	s.run.Say(fmt.Sprintf("The nodes' certificates expire in %s.", lifetime))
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

func (s *Session) detachSeed(ctx context.Context) (string, error) {
	name, err := s.restartLast(ctx, true)
	return name + " has had a power cut, and its server does not come back.", err
}

func (s *Session) attachSeed(ctx context.Context) error {
	_, err := s.restartLast(ctx, false)
	return err
}

func (s *Session) restartLast(ctx context.Context, withoutSeed bool) (name string, err error) {
	location, err := s.run.Provider.Locate(ctx, s.run)
	if err != nil {
		return "", err
	}
	for _, address := range location.Nodes {
		name = location.Names[address]
	}
	return name, s.machines.Restart(ctx, name, withoutSeed)
}
