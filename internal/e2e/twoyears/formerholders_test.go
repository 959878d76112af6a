package twoyears

import (
	"path"
	"slices"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// requireFormerHoldersToUnseal restores a backup for which the present holders have two of the three shares.
func (s *story) requireFormerHoldersToUnseal(template string) {
	s.begin(template)
	s.thresholdChanges()
	s.settle()
	s.storeSecret()
	s.pass(3)
	s.settle()
	old, _, err := lastBackup(s.onDuty.computer)
	must.NoError(s.t, err)

	former := slices.Clone(s.people[2:])
	for _, p := range former {
		s.dismiss(p)
		s.settle()
	}
	s.tearDown()
	s.pass(1000) // The certificates that the former holders still have expire.
	s.replaceLaptops()

	s.happens("The team restores %s, and calls %s.", path.Base(old), former[0].owner)
	s.people = slices.Insert(s.people, 0, former[0])
	s.administer(up+" --restore "+old, maxReferrals)
	s.settle()
	s.requireSecrets()
	s.expect(former[0].computer, "imagebuild unseal prod", failed, "is revoked")
}
