//go:build slow

package life

import (
	"os"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// demoteCarol commits nothing, and leaves carol with her old copy.
func (s *story) demoteCarol() {
	s.alice.sharesWith(s.bob, s.carol)
	shell := s.carol.logsIn()
	must.NoError(s.t, os.Remove(s.alice.path("prod/keys/admins/carol.pub")))
	s.machines[2].cutPower()
	s.alice.gets(waitsForPeople, up, "may still count on prod-3", "prod-3 trusts only", "must unseal prod-3")
	const deniedByVault = 2
	shell.gets(deniedByVault, "vault token lookup -address https://"+s.address(0)+":8200", "permission denied") // Her own may be prod-3's.
	s.requireCarolLockedOut()
}

func (s *story) requireCarolLockedOut() {
	s.carol.gets(refused, "imagebuild login prod", "no node answers")
	s.carol.gets(refused, up+" --allow-outdated", "not encrypted to the key")
}

// recoverKeys does without alice's changes.
func (s *story) recoverKeys() {
	s.alice.git("reset", "--hard")
	s.alice.git("clean", "--force", "-d")
	s.bob.gets(refused, up, "is outdated")
	s.machines[0].cutPower()
	s.machines[1].cutPower()
	s.bob.gets(waitsForPeople, up+" --allow-outdated", "Delete keys/admins/carol.pub")
	s.requireCarolLockedOut()
	s.bob.sharesWith(s.alice, s.carol)
	s.carol.does(unseal)
	s.bob.does(up+" --allow-outdated", "serves with 3 of 3 nodes", "--replace-key next-ca", "--replace-key image", "bmc-password.age")
	s.bob.sharesWith(s.alice)
	s.requireFirstSecret(s.alice.logsIn())
	s.bob.does(up, "There is nothing to do.")
}

func (s *story) replaceImageKeys() {
	s.bob.does(up+" --replace-key image", "--replace-machine prod-1")
	s.bob.sharesWith(s.alice)
}
