package vm

import (
	"context"
	"net"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
)

// cluster is what the steps ask of the nodes. Tests have a model of it.
type cluster interface {
	Observe(context.Context) (clusterdir.View, error)
	// Ask requests the status of a node that a view lacks.
	Ask(ctx context.Context, v clusterdir.View, address string) (clusterdir.Node, error)
	// certify returns when the node has started with its certificate, or has failed to.
	certify(context.Context, clusterdir.Node, inventory.Machine) error
	Login(context.Context) (api quorum.API, logout func(), err error)
}

type liveCluster struct{ run *clusterdir.Run }

func newLiveCluster(r *clusterdir.Run) cluster { return liveCluster{r} }

func (c liveCluster) Observe(ctx context.Context) (clusterdir.View, error) { return c.run.Observe(ctx) }

func (liveCluster) Ask(ctx context.Context, v clusterdir.View, address string) (clusterdir.Node, error) {
	return v.Ask(ctx, address)
}

func (c liveCluster) certify(ctx context.Context, n clusterdir.Node, m inventory.Machine) error {
	root, err := pki.OpenRoot(c.run.Dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	signer := certify.Signer{Root: root, Mount: m.Config.Auth.Mount, Say: c.run.Say}
	request, err := signer.ExamineUnattended(ctx, n.Node, m.Config)
	if err != nil || request.Reason == "" {
		return err
	}
	return signer.Grant(ctx, request)
}

func (c liveCluster) Login(ctx context.Context) (quorum.API, func(), error) {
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
		host, _, _ := net.SplitHostPort(m.Address)
		members = append(members, operator.Member{NodeID: m.ID, Host: host, Voter: m.Voter})
	}
	return members, err
}
