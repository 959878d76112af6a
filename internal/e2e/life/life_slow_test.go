//go:build slow

package life

import "testing"

// TestLifeOfARack has the seal shamir, so that each restart needs two people.
func TestLifeOfARack(t *testing.T) {
	tell(t, []chapter{
		{"one machine, and a store that cannot be used", (*story).startWithWrongStore},
		{"the first start", (*story).startWithoutStore},
		{"three machines", (*story).grow},
		{"more admins", (*story).appointAdmins},
		{"a torn rekey", (*story).tearRekey},
		{"a changed node.hcl", (*story).reconfigure},
		{"an upgrade that another admin finishes", (*story).upgrade},
		{"a deliberate seal", (*story).sealWhileHoldersWait},
		{"a recovery", (*story).recoverFirstNode},
		{"a power cut, and the admin who has recovered", (*story).losePowerAndKnow},
		{"a power cut, and an admin who has not heard of it", (*story).losePowerUnaware},
		{"three members again", (*story).bringBackLeftOut},
		{"two replacements in a row", (*story).replaceInARow},
		{"a dead machine", (*story).exchangeDeadMachine},
		{"a fourth machine comes and goes", (*story).addAndRemoveMachine},
		{"an admin leaves", (*story).demoteCarol},
		{"a lost copy and a power cut", (*story).recoverKeys},
		{"new keys for the image", (*story).replaceImageKeys},
	})
}
