package onvm

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/deploy/rack/inventory"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/operate/authority"
	"github.com/strongroom/strongroom/internal/operate/certify"
)

// cluster is what the steps ask of the nodes. Tests have a model of it.
type cluster interface {
	observe(context.Context) (road.View, error)
	certify(context.Context, road.Node, inventory.Machine) error
	members(context.Context) ([]operator.Member, error)
	// remove succeeds if the machine's node is no member afterwards.
	remove(context.Context, Machine) error
}

type liveCluster struct{ run *road.Run }

func newLiveCluster(r *road.Run) cluster { return liveCluster{r} }

func (c liveCluster) observe(ctx context.Context) (road.View, error) { return c.run.Observe(ctx) }

// certify asks nobody about the names, so they must be those of the inventory.
func (c liveCluster) certify(ctx context.Context, n road.Node, m inventory.Machine) error {
	root, err := authority.OpenRoot(c.run.Dir.Path(road.KeysDir))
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

func (c liveCluster) members(ctx context.Context) ([]operator.Member, error) {
	login, err := c.run.Login(ctx, road.RolloutLogin)
	if err != nil {
		return nil, err
	}
	defer login.Close()
	return listMembers(ctx, login.Client)
}

func listMembers(ctx context.Context, api quorum.API) ([]operator.Member, error) {
	state, err := quorum.Look(ctx, api)
	var members []operator.Member
	for _, m := range state.Members {
		host, _, _ := net.SplitHostPort(m.Address)
		members = append(members, operator.Member{NodeID: m.ID, Host: host, Voter: m.Voter})
	}
	return members, err
}

// departureTime is enough for an election, and for the promotion of a member that has just joined.
const departureTime = 3 * time.Minute

func (c liveCluster) remove(ctx context.Context, m Machine) error {
	login, err := c.run.Login(ctx, road.RolloutLogin)
	if err != nil {
		return err
	}
	defer login.Close()
	return removeMember(ctx, login.Client, m)
}

func removeMember(ctx context.Context, api quorum.API, m Machine) error {
	d := newDeparture(api)
	return wait.Every(pace).For(departureTime).Retry(ctx, func() error { return depart(ctx, d, m) })
}

func newDeparture(api quorum.API) *quorum.Departure {
	d := &quorum.Departure{API: api, By: "imagebuild up", Expiry: quorum.DefaultExpiry, Pace: time.Second / 2,
		Log: slog.New(slog.DiscardHandler)}
	d.StepDown = func(ctx context.Context) error { return quorum.HandOver(ctx, api, d.Member, d.Pace) }
	// A healthy member stays while the cluster tolerates no failure. Two members never tolerate one.
	d.Require = func(state quorum.State) error {
		member, _ := state.Find(d.Member)
		return state.CanLose(d.Member, member.Healthy && len(state.Members) > 2)
	}
	return d
}

// depart makes one attempt, under the lock that every departure takes.
func depart(ctx context.Context, d *quorum.Departure, m Machine) error {
	members, err := listMembers(ctx, d.API)
	i := slices.IndexFunc(members, m.runs)
	if err != nil || i < 0 {
		return err
	}
	d.Member = members[i].NodeID
	return d.Remove(ctx, func(context.Context) error { return nil })
}
