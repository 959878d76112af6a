package agent_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestAgentThatStartsBeforeTheNodeIsConfiguredGetsTheChangedToken(t *testing.T) {
	directory := t.TempDir()
	put := func(name, content string) {
		must.NoError(t, os.WriteFile(filepath.Join(directory, name), []byte(content), 0o600))
	}
	put(node.CredentialToken, "source")
	session := agent.NewSession(directory, filepath.Join(directory, "node.json"), slog.New(slog.DiscardHandler))
	expect := func(want string) {
		t.Helper()
		if got := string(session.Reveal()); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	expect("source")
	put(node.CredentialToken, "changed")
	put("node.json", `{"node_id": "n1"}`)
	expect("changed")
	put(node.CredentialToken, "on trial")
	expect("changed")
}
