package clusterdir

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
)

// IsLeftOut reports whether the cluster has gone on without a node that still has its data. Such nodes could form a second
// cluster. A node that does not answer is recognised by its address.
func (v View) IsLeftOut(n Node) bool {
	if !n.Answers() {
		return n.Node != nil && v.IsLeftOutAt(n.Host())
	}
	return v.Recoveries.Excludes(n.Status.NodeID) || v.servesWithout(n)
}

// IsLeftOutAt reports whether a recovery has left out the last node that is known to have had one of these hosts.
func (v View) IsLeftOutAt(hosts ...string) bool {
	return slices.ContainsFunc(hosts, func(host string) bool {
		_, awaitsSuccessor := v.Location.Tickets[host]
		return v.Recoveries.ExcludesHost(host) && !awaitsSuccessor
	})
}

// servesWithout finds a sealed member of which there is no record: it was removed, or left out without one.
func (v View) servesWithout(n Node) bool {
	if !n.AwaitsHolders() || n.Status.Members == nil || v.Members() == nil {
		return false
	}
	return n.isAmong(n.Status.Members.List) && !n.isAmong(v.Members())
}

// LeftOut is the error for such a machine.
func (v View) LeftOut(d Directory, name string) error {
	hint := "do not unseal it, and erase it with " + d.Command("up", "--replace-machine", name)
	if !v.Serves() {
		hint = "bring the recovered nodes back first; if they are lost, see imagebuild help lost-quorum"
	}
	return hints.With(fmt.Errorf("%s is not a member, and could form a second cluster with the data on its disk", name), hint)
}

// leftOutTask advises an erasure only while the cluster serves. Otherwise the disk may be the last copy, and this computer
// may have missed that the machine has joined again.
func (v View) leftOutTask(d Directory, n Node) Task {
	switch {
	case !v.Serves():
		return Task{Text: "A recovery has left " + n.Name + " out. Keep its disk until the recovered nodes serve. " +
			"If it has joined again since, you may switch it on yourself."}
	case n.Answers() && v.Recoveries.Excludes(n.Status.NodeID):
		return Task{"A recovery has left " + n.Name + " out. Let it join anew, which keeps a copy of its data.",
			[]string{d.Command("node recover")}}
	}
	return Task{n.Name + " is no longer a member. Do not unseal it, because it could form a second cluster. " + LeftOutWrites,
		[]string{d.Command("up", "--replace-machine", n.Name)}}
}

// LeftOutWrites says how to save what only such a machine has stored.
const LeftOutWrites = "Its disk may contain writes that the cluster lacks: see imagebuild help left-out-members"

// RecordRecoveries adds to the directory's record of recoveries, so that the other copies of the directory get it too.
func (d Directory) RecordRecoveries(seen leftout.Record) error {
	known, err := d.Record()
	if err != nil || known.Recoveries.Merge(seen).Equal(known.Recoveries) {
		return err
	}
	return d.UpdateRecord(func(r *Record) { r.Recoveries = r.Recoveries.Merge(seen) })
}
