package reconcile

import (
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// Action is one line of a plan: a step, with what it does to the cluster.
type Action struct {
	clusterdir.Step
	Kind Kind
	// Stops names the nodes whose servers it may restart or stop, one at a time.
	Stops []string
	// StopsCluster means that no node may serve afterwards, so that the cluster cannot keep its lock.
	StopsCluster bool
	// Destroys is the machine whose disk is lost. Such an action must pass the [Guard].
	Destroys *platform.Destruction
}

// Kind is the type of an action.
type Kind string

// The kinds of actions.
const (
	kindWait      Kind = "wait"
	kindShares    Kind = "shares"
	kindPowerOn   Kind = "power on"
	kindBake      Kind = "bake"
	kindRenew     Kind = "renew"
	kindBackup    Kind = "backup"
	kindKeepImage Kind = "keep image"
	kindCopy      Kind = "copy"

	kindAccess       Kind = "access"
	kindPublish      Kind = "publish"
	kindProvision    Kind = "provision"
	kindSign         Kind = "sign"
	kindCreate       Kind = "create"
	kindDestroy      Kind = "destroy"
	kindRemoveMember Kind = "remove member"
	kindRestore      Kind = "restore"
	kindRollout      Kind = "rollout"
	kindReload       Kind = "reload"
	kindRelocate     Kind = "relocate"
)

// privilege is what an action requires.
type privilege int

const (
	readOnly    privilege = iota // a key holder may do it, at any time
	maintenance                  // it requires an admin, and the lock of a cluster that serves
	apply                        // it changes the cluster to match the directory, which must not be stale
)

func (k Kind) privilege() privilege {
	switch k {
	case kindWait, kindShares:
		return readOnly
	case kindPowerOn, kindBake, kindRenew, kindBackup, kindKeepImage, kindCopy:
		return maintenance
	}
	return apply
}

func actions(kind Kind, steps ...clusterdir.Step) []Action {
	var all []Action
	for _, step := range steps {
		all = append(all, Action{Step: step, Kind: kind})
	}
	return all
}

func (a Action) isDestructive() bool { return a.Destroys != nil }

func (a Action) replaces() bool { return a.isDestructive() && a.Destroys.Reason == platform.Replace }
