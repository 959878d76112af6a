package vm

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
)

// cluster is what the steps ask of the nodes. Tests have a model of it.
type cluster interface {
	observe(context.Context) (clusterdir.View, error)
	// ask requests the status of a node that a view lacks.
	ask(ctx context.Context, v clusterdir.View, address string) (clusterdir.Node, error)
	// certify returns when the node has started with its certificate, or has failed to.
	certify(context.Context, clusterdir.Node, inventory.Machine) error
	login(context.Context) (api quorum.API, logout func(), err error)
}

type liveCluster struct{ run *clusterdir.Run }

func newLiveCluster(r *clusterdir.Run) cluster { return liveCluster{r} }

func (c liveCluster) observe(ctx context.Context) (clusterdir.View, error) { return c.run.Observe(ctx) }

func (liveCluster) ask(ctx context.Context, v clusterdir.View, address string) (clusterdir.Node, error) {
	nodes, err := v.Session.Nodes(address)
	if err != nil {
		return clusterdir.Node{}, err
	}
	defer v.Session.Close()
	status, err := nodeclient.Status(ctx, nodes[0])
	n := clusterdir.Node{Node: nodes[0], Name: address, Err: err}
	if err == nil {
		n.Status = &status
	}
	return n, nil
}

// certify asks nobody about the names, so they must be those of the inventory.
func (c liveCluster) certify(ctx context.Context, n clusterdir.Node, m inventory.Machine) error {
	root, err := pki.OpenRoot(c.run.Dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	signer := certify.Signer{Root: root, Mount: m.Config.Auth.Mount, Say: c.run.Say}
	request, err := signer.Examine(ctx, n.Node)
	if err != nil || request.Reason == "" {
		return err
	}
	stated, complete := m.Config.FixedNames()
	for _, name := range request.Names {
		if complete && !slices.Contains(stated, name) {
			return hints.With(fmt.Errorf("it asks for the name %s, which the inventory does not give it", name),
				"if the name is right, run imagebuild certificate sign")
		}
	}
	return signer.Grant(ctx, request)
}

func (c liveCluster) login(ctx context.Context) (quorum.API, func(), error) {
	login, err := c.run.Login(ctx, clusterdir.RolloutLogin)
	if err != nil {
		return nil, nil, err
	}
	return login.Client, login.Close, nil
}

func listMembers(ctx context.Context, api quorum.API) ([]operator.Member, error) {
	state, err := quorum.GetState(ctx, api)
	var members []operator.Member
	for _, m := range state.Members {
		members = append(members, asListed(m))
	}
	return members, err
}

// asListed returns a member as the nodes list it.
func asListed(m quorum.Member) operator.Member {
	host, _, _ := net.SplitHostPort(m.Address)
	return operator.Member{NodeID: m.ID, Host: host, Voter: m.Voter}
}
