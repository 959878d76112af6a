package drill

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Machines are the machines of a directory, by their names in its inventory. No method destroys one except Replace, so
// that every disk is subject to the removal rule of imagebuild up.
type Machines interface {
	Kill(ctx context.Context, name string) error
	// Restart cuts a machine's power, and switches it on again.
	Restart(ctx context.Context, name string, withoutSeed bool) error
	// Replace is imagebuild up --replace-machine.
	Replace(ctx context.Context, name string) error
}

// directoryCluster is the cluster of a directory. The trainee holds its keys, so it lasts for one of the trainee's commands.
type directoryCluster struct {
	run      *clusterdir.Run
	machines Machines
	logouts  []func()

	// requireWhole sets these.
	view  clusterdir.View
	admin Endpoint
}

// OnDirectory returns a session for an admin of a directory.
func OnDirectory(r *clusterdir.Run, machines Machines, tracker Tracker) *Session {
	c := &directoryCluster{run: r, machines: machines}
	dir := hints.Quote(string(r.Dir))
	return &Session{target: c, tracker: tracker, close: c.logout,
		command: "imagebuild lab drill " + dir, startOver: "abandon it with `imagebuild lab kill " + dir + "`"}
}

func (c *directoryCluster) checkSuitable() error {
	if c.run.Provider.Cluster().Size < leastNodes {
		return hints.With(errTooSmall, "add machines to the directory, and run "+c.run.Dir.Command("up"))
	}
	return nil
}

func (c *directoryCluster) instructions(d Drill) (string, error) {
	return fmt.Sprintf("Follow %s for the directory %s.\n", d.Procedure(), c.run.Dir), nil
}

func (c *directoryCluster) endpoint() Endpoint { return c.admin }

// applicationPolicy is all that the lab's background process may do in the cluster.
const applicationPolicy = `path "` + engine + `/writes/*" { capabilities = ["create", "update"] }
path "sys/storage/raft/configuration" { capabilities = ["read"] }
`

func (c *directoryCluster) prepare(ctx context.Context, r *Record) error {
	if err := c.requireWhole(ctx); err != nil {
		return hints.With(err, "first run "+c.run.Dir.Command("up"))
	}
	err := c.admin.api(ctx, http.MethodPut, "sys/policies/acl/"+engine, map[string]string{"policy": applicationPolicy}, nil)
	if err != nil {
		return err
	}
	var created api.Secret
	request := map[string]any{"policies": []string{engine}, "no_default_policy": true, "ttl": "24h", "display_name": engine}
	if err := c.admin.api(ctx, http.MethodPut, "auth/token/create-orphan", request, &created); err != nil {
		return err
	}
	// The cluster may contain the keys of drills that the background process has forgotten.
	*r = Record{Endpoint: c.admin, LastKey: time.Now().UnixMilli()}
	r.Endpoint.Token, err = created.TokenID()
	if err != nil {
		return err
	}
	return retry(ctx, func(ctx context.Context) error { return r.fill(ctx, c.admin.api) })
}

// requireWhole returns an error unless all nodes are ready as imagebuild up defines it, and the people's logins work.
func (c *directoryCluster) requireWhole(ctx context.Context) (err error) {
	c.view, err = c.run.Observe(ctx)
	if err != nil {
		return err
	}
	if len(c.view.Nodes) == 0 {
		return errors.New("the lab is off")
	}
	for _, n := range c.view.Nodes {
		if reason := n.NotReadyReason(); reason != "" {
			return fmt.Errorf("%s: %s", n.Name, reason)
		}
	}
	if _, err := c.login(ctx, clusterdir.BreakGlassLogin); err != nil {
		return err
	}
	c.admin = Endpoint{Proxy: c.view.Location.Proxy, Port: int(c.view.APIPort())}
	for _, n := range c.view.Nodes {
		c.admin.Hosts = append(c.admin.Hosts, n.Host())
	}
	c.admin.CA, err = text.ReadFile(c.run.Dir.Path(clusterdir.ClusterCA))
	if err != nil {
		return err
	}
	c.admin.Token, err = c.login(ctx, clusterdir.AdminLogin)
	if err != nil {
		return err
	}
	return c.admin.requireVoters(ctx)
}

// login returns a token that lasts until the session is closed.
func (c *directoryCluster) login(ctx context.Context, role string) (string, error) {
	login, err := c.run.Access.Login(ctx, c.view, role)
	if err != nil {
		return "", fmt.Errorf("the login with the role %s fails: %w", role, err)
	}
	c.logouts = append(c.logouts, login.Close)
	return login.Client.Token(), nil
}

func (c *directoryCluster) logout() {
	for _, logout := range c.logouts {
		logout()
	}
}
