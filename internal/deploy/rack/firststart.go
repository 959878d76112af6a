package rack

import (
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/node/preflight"
)

// checkFirstStart returns why the machine would not start from an empty disk with these credentials.
func (m *machine) checkFirstStart(files map[string][]byte) error {
	err := m.rack.Image.Refuses(m.Config, preflight.FirstBoot)
	findsCluster := slices.ContainsFunc(m.siblings(), (*machine).mayBeMember)
	if findsCluster {
		return err
	}
	return errors.Join(err, preflight.CheckFounder(m.rack.Image, m.Config, files, time.Now()))
}
