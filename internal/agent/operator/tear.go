package operator

import (
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// TearOf returns the torn rekey of a cluster, or zero. A member that has stopped within a rekey lacks the last writes,
// which the others may have. So members that do not serve count only if none has whole keys.
func TearOf(members []NodeStatus) raftdata.Tear {
	anyIsWhole := slices.ContainsFunc(members, NodeStatus.hasWholeKeys)
	var ofAbsent raftdata.Tear
	for _, m := range members {
		switch {
		case !m.Shares.Tear.Exists():
		case m.serves():
			return m.Shares.Tear
		case !anyIsWhole:
			ofAbsent = m.Shares.Tear
		}
	}
	return ofAbsent
}

func (s NodeStatus) hasWholeKeys() bool {
	hasData := s.serves() || s.Server.State == ServerSealed || s.Server.State == ServerLeaderless
	return hasData && !s.Shares.Tear.Exists()
}

func (s NodeStatus) serves() bool {
	return s.Server.State == ServerActive || s.Server.State == ServerStandby
}

func (s NodeStatus) tearFindings() []string {
	tear := s.Shares.Tear
	switch {
	case !tear.Exists():
		return nil
	case s.serves():
		return []string{tear.Problem() + "; " + tear.Remedy()}
	}
	return []string{"the data contains only a part of a rekey; " + tear.RemedyForAbsentMember()}
}
