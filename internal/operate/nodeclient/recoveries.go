package nodeclient

import (
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// Recoveries returns what this computer has ever learned about the recoveries of the context's cluster. It therefore
// knows who was left out while the recovered nodes are off.
func (s *Session) Recoveries() leftout.Record { return s.LearnRecoveries(nil) }

// LearnRecoveries adds another copy of the record to [Session.Recoveries], and returns the result. present are nodes
// whose addresses are current. A file that cannot be written does not stop the command.
func (s *Session) LearnRecoveries(other leftout.Record, present ...raftdata.Peer) leftout.Record {
	record, err := s.mergeRecoveries(other, present)
	if err != nil {
		s.notice("cannot remember which members a recovery has left out: %v", hints.Render(err))
	}
	return record
}

func (s *Session) mergeRecoveries(other leftout.Record, present []raftdata.Peer) (leftout.Record, error) {
	path := filepath.Join(s.Directory("recoveries"), filepath.Base(leftout.Path))
	s.mu.Lock()
	defer s.mu.Unlock()
	saved, err := leftout.Read(path)
	s.recoveries = s.recoveries.Merge(saved).Merge(other).Seen(present...)
	if s.ReadOnly || s.recoveries.Equal(saved) {
		return s.recoveries, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return s.recoveries, err
	}
	return leftout.Update(path, s.recoveries.Merge)
}

// learnRecoveries takes the record from a node's status. The node also shows that it has its own addresses now, which
// matters after a restore, whose nodes know of no recovery.
func (n *Node) learnRecoveries(status operator.NodeStatus) {
	present := []raftdata.Peer{{ID: status.NodeID, Address: n.Address}}
	if status.Members != nil && status.Members.Current {
		for _, m := range status.Members.List {
			present = append(present, raftdata.Peer{ID: m.NodeID, Address: m.Host})
		}
	}
	n.session.LearnRecoveries(status.Recoveries, present...)
}
