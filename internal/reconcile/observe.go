package reconcile

import (
	"context"
	"fmt"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/reconcile/revision"
)

// observer looks at the cluster and its directory, before a plan and while a step waits. It writes nothing.
type observer struct {
	*clusterdir.Run
	unsealer *backgroundUnsealer
	lease    *lease // nil until the cluster serves, and for people who cannot log in
	// triedToRenew are the addresses of the nodes whose expired certificates this run has dealt with.
	triedToRenew []string

	reportedFaults      sync.Map // by [faultKey], or by the text of a launch's failure
	reportedUnreachable sync.Map // by the node's name
}

func newObserver(r *clusterdir.Run) *observer {
	return &observer{Run: r, unsealer: newBackgroundUnsealer(r)}
}

// observation is the cluster and its directory at one moment.
type observation struct {
	version
	view   clusterdir.View
	record clusterdir.Record
	// lock is what the cluster knows about the runs of up. It is nil without a login.
	lock      *entry
	applied   appliedRecipients
	isRestore bool

	shares *shares.State
	// shareCopies describes the encrypted shares that this person should copy. It is empty if there are none.
	shareCopies string
	// hasShareWork means that this person has a share to give or to fetch.
	hasShareWork bool
	// unsettled says what the nodes lack that time may bring.
	unsettled []string
}

// observe completes a view. digest is that of the directory before the view.
func (o *observer) observe(ctx context.Context, v clusterdir.View, digest string) (seen observation, err error) {
	seen = observation{view: v, lock: o.readLock(), applied: o.readAppliedRecipients(), isRestore: o.Options.Restore != ""}
	seen.digest = digest
	seen.record, err = o.Dir.Record()
	if err != nil {
		return seen, err
	}
	seen.Copy, err = revision.Read(o.Run, seen.isFirstStart())
	if err != nil {
		return seen, err
	}
	seen.shares, seen.shareCopies = o.unsealer.loadShares(ctx, v)
	seen.hasShareWork = o.unsealer.hasWork(v)
	seen.unsettled = o.unsettled(v, skips{})
	return seen, nil
}

func (o *observer) readLock() *entry {
	if o.lease == nil {
		return nil
	}
	return new(o.lease.get())
}

// isFirstStart reports whether the cluster has yet to finish its bootstrap.
func (o observation) isFirstStart() bool {
	return o.record.ClusterID == "" && !o.view.IsEstablished() && !o.isRestore
}

// history requires the lock.
func (o observation) history() revision.History { return o.lock.storedHistory().Resolve(o.view) }

// waitsWithData reports whether a node has a cluster's data, and does not serve it.
func waitsWithData(n clusterdir.Node) bool {
	return n.Is(operator.ServerSealed) || n.Is(operator.ServerLeaderless) || n.IsSealedOnPurpose()
}

// acceptsServer tells a foreign node whose cluster may be in use from one that a stranger has initialised.
func acceptsServer(n clusterdir.Node) bool { return !n.Status.RefusesServer() }

func checkNames(r *clusterdir.Run, v clusterdir.View) error {
	if err := nodeclient.RefuseTooOld(clusterdir.Statuses(v.Nodes)); err != nil {
		return err
	}
	if err := r.Dir.CheckNotOriginal(v); err != nil {
		return err
	}
	name := r.Provider.Cluster().Name
	for _, n := range v.Select(clusterdir.Node.Answers) {
		if other := n.Status.Cluster; other != "" && other != name {
			return hints.With(fmt.Errorf("%s belongs to the cluster %q, and %s describes %q", n.Name, other, r.Dir, name),
				"correct the node's address, or the name; a cluster cannot be renamed")
		}
	}
	if v.Serves() { // The plan deals with a single node that has gone astray.
		return nil
	}
	return v.CheckForeign(r.Dir, acceptsServer)
}
