package rack

import (
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/node/validate"
)

// checkFirstStart returns why the machine would not start from an empty disk with these credentials.
func (m *machine) checkFirstStart(files map[string][]byte) error {
	err := m.rack.Image.Refuses(m.Config, validate.FirstBoot)
	findsCluster := slices.ContainsFunc(m.siblings(), (*machine).mayBeMember)
	if findsCluster {
		return err
	}
	return errors.Join(err, validate.CheckFounder(m.rack.Image, m.Config, files, time.Now()))
}
