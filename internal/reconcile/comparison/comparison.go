// Package comparison observes a cluster, and finds what differs between it and its directory. up makes actions of the
// result, and status makes sentences of it.
//
// The package writes nothing, and needs no credentials of a platform, so it does not list the machines. It uses private
// keys and logins only if the person is an admin.
package comparison

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/lockout"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
)

// Result is what is due.
type Result struct {
	// Image is the image that the directory describes. It has no root hash if it has yet to be baked.
	Image clusterdir.Image
	// OtherImage are the nodes that need an upgrade, and OtherConfig are those that need a reload.
	OtherImage, OtherConfig []clusterdir.Node
	InForce
	// Relocation precedes all other changes of the machines.
	Relocation Relocation
	// Contradictions are the facts that the directory states differently in two places.
	Contradictions derived.Differences
	// Keys give and take the access of people. Restated repeat the present keys in the platform's file.
	Keys, Restated []clusterdir.Step
	// Untrusted is what the cluster lacks after a change of keys.
	Untrusted lockout.Work

	// Only an admin can find these.
	Signatures                []string // that the root CA has to make
	AgentPolicy, Provisioners []clusterdir.Step
	// Renewals are for the directory's short-lived CAs.
	Renewals []clusterdir.Step

	Failed Failures
	// Doubts say what else could not be checked. They stop no run, because the run may be what repairs the admins' login.
	Doubts []error
}

// Failures say why parts of a [Result] are missing. They are separate, because up revives a cluster without some parts.
type Failures struct {
	Image, Config, Contradictions, Keys, Restated, Untrusted, Signatures, Provisioners error
}

// keyRestater is a provider whose files may repeat what follows from the keys.
type keyRestater interface {
	RestateKeys() ([]clusterdir.Step, error)
}

// planAccess leaves it to a restore which former holders it needs, because its nodes have other data.
func planAccess(r *clusterdir.Run, v clusterdir.View) ([]clusterdir.Step, error) {
	steps, err := keys.Plan(r)
	if err != nil || r.Options.Restore != "" {
		return steps, err
	}
	state := shares.Read(r, v)
	recalls, err := state.PlanRecalls(state.Stored())
	return append(steps, recalls...), err
}

// Of compares the directory of a run with a view.
func Of(ctx context.Context, r *clusterdir.Run, v clusterdir.View) Result {
	var c Result
	c.Keys, c.Failed.Keys = planAccess(r, v)
	c.Renewals = renewals(r, v)
	if restater, repeatsKeys := r.Provider.(keyRestater); repeatsKeys {
		c.Restated, c.Failed.Restated = restater.RestateKeys()
	}
	c.Contradictions, c.Failed.Contradictions = derived.Compare(r, v)
	c.Relocation = RelocationOf(ctx, r, v)
	c.Image, c.Failed.Image = bake.Described(r.Dir, v)
	c.OtherImage = WithOtherImage(r, v, c.Image)
	signatures, err := PlanSignatures(ctx, r, v)
	c.Signatures = signatures.sentences()
	c.Failed.Signatures = err
	isRestore := r.Options.Restore != "" // The nodes are about to go, or serve a temporary cluster.
	if !isRestore {
		c.OtherConfig, c.Failed.Config = WithOtherConfig(ctx, r, v)
	}
	c.InForce, err = CompareInForce(ctx, r, v, c.OtherConfig)
	if err != nil { // A reload asks again, and does not go on without the answer.
		c.Doubts = append(c.Doubts, err)
	}
	if isRestore || !v.IsEstablished() {
		return c
	}
	c.Untrusted, c.Failed.Untrusted = lockout.Compare(ctx, r, v)
	if !r.IsAdmin() {
		return c
	}
	c.Doubts = append(c.Doubts, signatures.Plan.Failures...)
	c.AgentPolicy, err = lockout.UpdateAgentPolicy(ctx, r, v)
	if err != nil {
		c.Doubts = append(c.Doubts, fmt.Errorf("cannot tell whether the agents' policy is current: %w", err))
	}
	// The server is asked even if the directory has never had a provisioner, because a revert takes the record of one away.
	c.Provisioners, c.Failed.Provisioners = lockout.UpdateProvisioners(ctx, r, v)
	if c.Failed.Provisioners != nil {
		c.Doubts = append(c.Doubts, fmt.Errorf("cannot tell which provisioners can log in: %w", c.Failed.Provisioners))
	}
	return c
}
