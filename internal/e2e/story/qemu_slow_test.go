//go:build bake && slow

package story

import "testing"

// TestLabOfOneMachineKeepsItsSecret runs the commands of docs/start/lab.md and docs/operate.
func TestLabOfOneMachineKeepsItsSecret(t *testing.T) {
	u := newUser(t, t.TempDir(), "--platform lab --nodes 1")
	u.start()
	u.types("imagebuild lab kill try --yes; "+up, "Switch try-1 on.")
	u.types(getSecret, "example")
	u.types("sed -i s/30d/20d/ try/lab.hcl; "+up, "applied the new node.hcl")
	u.upgrade()
	u.backUpAndRemove()
	u.restore()
}
