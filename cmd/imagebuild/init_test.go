package main

import (
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func requireRefusal(t *testing.T, c *cobra.Command, arguments, want string) {
	t.Helper()
	c.SetArgs(strings.Fields(arguments))
	c.SilenceErrors = true
	c.SilenceUsage = true
	if err := c.ExecuteContext(t.Context()); err == nil || !strings.Contains(hints.Render(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestInitRefusesAnEmptyIdentity(t *testing.T) {
	t.Chdir(t.TempDir())
	requireRefusal(t, newInitCommand(), "prod --identity=", "--identity is empty")
}

func TestIssuedKeyStaysOutOfTheEncryptedKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	must.NoError(t, os.WriteFile(keyfile.RecipientFile, nil, 0o644))
	requireRefusal(t, newCertificateCommand(), "issue . --name alice --role admin --output backup.key.age --force", "in clear")
}

func TestInitNamesAStrayArgument(t *testing.T) {
	t.Chdir(t.TempDir())
	requireRefusal(t, newInitCommand(), "prod --subnet a b c", `unexpected argument "b"`)
}
