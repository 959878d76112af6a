package agent_test

import (
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/conventions/surface"
)

// A package of the agent is updated on a running node: the new agent finds the identity that the old one wrote at the boot.
func TestOldIdentity(t *testing.T) {
	id, err := agent.ReadIdentity(filepath.Join(surface.Directory(t, "node"), "node.json"))
	if err != nil {
		t.Fatal(err)
	}
	surface.Whole(t, "node/node.json", id)
}
