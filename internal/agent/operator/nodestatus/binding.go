package nodestatus

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/node/binding"
)

// binding also looks at the units, because they show locked partitions before the status has been written.
func (r Reader) binding(units []host.UnitStatus, s *operator.NodeStatus) error {
	opensPartition := func(u host.UnitStatus) bool { return strings.HasPrefix(u.Name, "strongroom-open@") }
	if !slices.ContainsFunc(units, opensPartition) {
		return nil
	}
	status, err := binding.ReadStatus(r.Root)
	for _, u := range units {
		if opensPartition(u) && u.ActiveState == "failed" {
			status.Locked = true
		}
	}
	s.Binding = &status
	return err
}
