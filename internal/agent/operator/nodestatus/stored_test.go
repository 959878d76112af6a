package nodestatus

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldMembersAreRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/node/members.json"
	root := t.TempDir()
	surface.Stored(t, sample, membersFormat, surface.InFile(root+membersPath, func() error {
		return membersFormat.WriteFile(root+membersPath, lastMembers(root), 0o644)
	}))
}
