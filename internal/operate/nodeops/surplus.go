package nodeops

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// surplus is what the log of one node contains, and the log that the cluster goes on with lacks. The zero value means
// that nothing is lost with that node.
type surplus struct {
	entries uint64 // at least so many
	unknown bool   // the log cannot be read
	because string // completes "NODE …"
}

func (s surplus) any() bool { return s.entries > 0 || s.unknown }

// surplusOf compares the log of a node with the kept one.
//
// Two logs of the same cluster compare as in an election. That no longer holds once a recovery has parted them, because
// both sides then go on counting terms and indexes. The position at which they have parted is compared instead.
func surplusOf(other, kept Member) surplus {
	own, keptLog := other.Result.Raft, kept.Result.Raft
	wentOnAt, wentOn := own.PartedFrom(kept.Result.NodeID)
	leftOutAt, leftOut := keptLog.PartedFrom(other.Result.NodeID)
	lacking := func(entries uint64, because string) surplus {
		because = fmt.Sprintf("%s, and %s lacks at least %d of its log entries", because, kept.Node.Address, entries)
		return surplus{entries: entries, because: because}
	}
	switch {
	case other.Result.Problem != "":
		return surplus{unknown: true, because: "may have a more recent log, which cannot be read: " + page.Printable(other.Result.Problem)}
	case own.Last.Index == 0:
		return surplus{}
	case wentOn && own.Last != wentOnAt:
		return lacking(beyond(own.Last, min(wentOnAt.Index, keptLog.Last.Index)), "was recovered without "+kept.Node.Address)
	case leftOut && own.Last.Compare(leftOutAt) > 0:
		return lacking(beyond(own.Last, leftOutAt.Index), "was left out of a recovery although its log was more recent")
	case leftOut:
		return surplus{}
	case !wentOn && !shareAMember(own, keptLog):
		return lacking(own.Last.Index, "may belong to another cluster, since it knows none of the members")
	case aloneWithoutRecord(other, kept):
		return lacking(beyond(own.Last, keptLog.Last.Index), "was recovered without "+kept.Node.Address)
	case own.Last.Compare(keptLog.Last) > 0:
		return lacking(beyond(own.Last, keptLog.Last.Index), "has a more recent log")
	case !keptLog.Lists(other.Result.NodeID) && own.Last.Index > keptLog.Last.Index:
		return lacking(beyond(own.Last, keptLog.Last.Index), "is no longer a member, but has a longer log")
	}
	return surplus{}
}

// beyond counts the entries of a log that follow an index. A more recent log has one at least, even if it is shorter.
func beyond(last raftdata.Position, index uint64) uint64 {
	if last.Index <= index {
		return 1
	}
	return last.Index - index
}

func shareAMember(a, b raftdata.State) bool {
	return slices.ContainsFunc(a.Members, func(p raftdata.Peer) bool { return b.Lists(p.ID) })
}

// aloneWithoutRecord reports whether a node has become a cluster of its own, although the kept node still lists it. Its
// stored data may not record where it has parted from the others.
func aloneWithoutRecord(other, kept Member) bool {
	own := other.Result.Raft
	isAlone := len(own.Members) == 1 && !own.Pending
	return isAlone && own.Last != kept.Result.Raft.Last && kept.Result.Raft.Lists(other.Result.NodeID)
}

// withRecordsOfMembers returns the kept node with what its fellow members have recorded of earlier recoveries. It may
// have joined after them.
func withRecordsOfMembers(kept Member, answered []Member) Member {
	merged := map[string]raftdata.Position{}
	for _, m := range answered {
		isFellow := kept.Result.Raft.Lists(m.Result.NodeID) && m.Result.Raft.Lists(kept.Result.NodeID)
		if !isFellow {
			continue
		}
		for id, at := range m.Result.Raft.LeftOut {
			if at.Compare(merged[id]) > 0 {
				merged[id] = at
			}
		}
	}
	kept.Result.Raft.LeftOut = merged
	return kept
}
