//go:build slow

package bootstrap

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestHoldersDecryptTheirSharesByHand(t *testing.T) {
	w := newWorld(t, "vault", servertest.Vault)
	page := docstest.Follow(t, "docs/standalone/cluster.md")
	sh := docstest.NewShell(t, t.TempDir(), "VAULT_ADDR="+w.other.url(), "VAULT_TOKEN="+w.other.token, "VAULT_CACERT=ca.pem")
	sh.Link("vault", w.binary)
	sh.Write("ca.pem", string(w.ca.PEM))
	sh.Replace("decrypt/KEY", "decrypt/shares")
	decrypt := func(m *machine, holder, commands string) string {
		sh.Write("share.json", string(must.Get(os.ReadFile(filepath.Join(m.root, "volumes", holder, "share.json")))))
		lines := strings.Fields(sh.Run(page.Step(commands)))
		return lines[len(lines)-1] // gpg begins with the name of the key.
	}

	m := w.start(13, w.seal).machine()
	must.NoError(t, Run(t.Context(), m.options))
	for i, c := range []struct{ holder, commands string }{{"alice", "share.json | age -d"}, {"bob", "transit/decrypt"}} {
		sh.Write("key.txt", m.holders[i].String())
		if got, want := decrypt(m, c.holder, c.commands), m.open(m.volume(c.holder), i); got != strings.TrimSpace(want) {
			t.Errorf("%s gets %q, want %q", c.holder, got, want)
		}
	}

	sealed := w.start(14, "")
	m = sealed.machine()
	public, holder := holderKey(t, true)
	for i := range m.options.Identity.Bootstrap.Shares {
		share := &m.options.Identity.Bootstrap.Shares[i]
		share.Age = ""
		share.PGP, _ = holderKey(t, true)
	}
	m.options.Identity.Bootstrap.Shares[0].PGP = public
	m.options.Limits.Active = time.Second
	if err := Run(t.Context(), m.options); err == nil || !strings.Contains(hints.Render(err), "the server is sealed") {
		t.Fatalf("got %v", err)
	}
	var private bytes.Buffer
	must.NoError(t, holder.SerializePrivate(&private, nil))
	must.NoError(t, os.WriteFile(filepath.Join(m.root, "alice.gpg"), private.Bytes(), 0o600))
	defer sh.Do("gpgconf --kill gpg-agent")
	sh.Do("gpg --batch --import " + filepath.Join(m.root, "alice.gpg"))
	if status := must.Get(sealed.client("").Sys().Unseal(decrypt(m, "alice", "gpg -d"))); status.Progress != 1 {
		t.Errorf("the server has %d shares", status.Progress)
	}
}
