package cluster

import (
	"context"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/vault"
)

// forwardTimeout is for an election, and for a standby to connect to the new active node.
const forwardTimeout = 15 * time.Second

// activeNode sends requests with the agent's token through the local server, which forwards them.
type activeNode struct{ j *Joiner }

func (a activeNode) Read(ctx context.Context, path string, out any) error {
	err := a.send(ctx, func(ctx context.Context, to *vault.Client) error {
		return to.Read(ctx, path, a.j.Session.Reveal(), out)
	})
	a.j.Session.renewIfRefused(err)
	return err
}

func (a activeNode) Write(ctx context.Context, path string, body, out any) error {
	return a.send(ctx, func(ctx context.Context, to *vault.Client) error {
		return to.Write(ctx, path, a.j.Session.Reveal(), body, out)
	})
}

// send follows a redirect to an active node of a newer release line. The last node of an upgrade has one after its
// step-down, and OpenBao 2.5 cannot forward to 2.6.
func (a activeNode) send(ctx context.Context, request func(context.Context, *vault.Client) error) error {
	return forwarded(ctx, a.j.Limits.Pace, func(ctx context.Context) error {
		err := request(ctx, a.j.server)
		if vault.StatusCode(err) != http.StatusTemporaryRedirect {
			return err
		}
		if active := a.j.newerActiveNode(ctx); active != nil {
			return request(ctx, active)
		}
		return err
	})
}

// newerActiveNode returns nil unless the node that the local server follows is active, and runs a newer release line.
func (j *Joiner) newerActiveNode(ctx context.Context) *vault.Client {
	own, err := readState(ctx, j.server)
	if err != nil || own.reportsConnection { // That is Vault, which forwards to later releases.
		return nil
	}
	places := j.withPlace(nil, own.leader, j.Identity.CA)
	places = j.withPlace(places, j.apiOf(RaftAddress(own.leaderCluster)), j.Identity.CA) // The first may be a load balancer.
	found, _ := j.probe(ctx, places, searchTimeout)
	for _, active := range onlyActive(found) {
		if active.state.clusterID == own.clusterID && older(own.version, active.state.version) {
			return j.clientOf(active)
		}
	}
	return nil
}

// forwarded repeats a request, at intervals from pace, while the server cannot forward it to the active node.
func forwarded(ctx context.Context, pace time.Duration, request func(context.Context) error) error {
	return until(ctx, forwardTimeout, pace, 5*pace, func(ctx context.Context) (bool, error) {
		err := request(ctx)
		return !vault.NotForwarded(err), err
	})
}

// tokenHint is for a request that failed with the agent's token.
func tokenHint(err error) string {
	if vault.StatusCode(err) == http.StatusForbidden {
		return "give the agent's token the policy strongroom-agent: see imagebuild help policies"
	}
	return contactHint
}
