//go:build slow

package rehearse

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRealVaultOpensABackup(t *testing.T) { opens(t, "vault") }

func TestRealOpenBaoOpensABackup(t *testing.T) { opens(t, "openbao") }

func opens(t *testing.T, product string) {
	seal := transit(t)("unseal")
	automatic := backedUp(t, product, seal)
	shamir := backedUp(t, product, "")
	read := clientOf[product] + " kv get -field=sings kv/canary"

	for name, c := range map[string]struct {
		backup      backup
		seal        string
		shares      int
		token       string
		want, fails string
	}{
		"shamir":                    {backup: shamir, shares: 2, want: "yes"},
		"shamir with one share":     {backup: shamir, shares: 1, fails: "1 of the 2 shares"},
		"auto-unseal":               {backup: automatic, seal: seal, shares: 1, token: "of-the-cluster", want: "yes"},
		"auto-unseal with a token":  {backup: automatic, seal: seal, token: string(automatic.token.Reveal()), want: "yes"},
		"auto-unseal without login": {backup: automatic, seal: seal, token: "of-the-cluster", fails: "exit status 2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("VAULT_TOKEN", c.token)
			t.Setenv("BAO_ADDR", "http://127.0.0.1:1")
			t.Setenv("VAULT_AGENT_ADDR", "http://127.0.0.1:1")
			var out strings.Builder
			o := c.backup.opening(t, c.seal, &Command{Line: read, Stdout: &out, Stderr: t.Output()})
			o.UnsealKeys = slices.Concat(c.backup.keys, c.backup.recoveryKeys)[:c.shares]
			result, err := Run(t.Context(), o)
			if (err != nil) != (c.fails != "") || err != nil && !strings.Contains(hints.Render(err), c.fails) {
				t.Errorf("got %v, want %q", err, c.fails)
			}
			if out.String() != c.want || !result.At.IsZero() {
				t.Errorf("got %q and the result %+v", out.String(), result)
			}
			leftNothing(t, o)
		})
	}
}

func (b backup) opening(t *testing.T, seal string, command *Command) Options {
	o := b.options(t, seal)
	o.Canary = ""
	o.MayStaySealed = true
	o.UnsealKeys = b.keys
	o.Command = command
	return o
}

type writerFunc func([]byte)

func (f writerFunc) Write(p []byte) (int, error) {
	f(p)
	return len(p), nil
}

func TestRealVaultOpenBackupIsPrivateAndTouchesNothing(t *testing.T) {
	outside := newSurroundings(t)
	b := backedUp(t, "vault", "", outside.connect)
	outside.watch()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var folder string
	var mode os.FileMode
	o := b.opening(t, "", &Command{
		Line:   `vault lease revoke -sync -prefix broker/creds >&2; vault read broker/creds/app >&2; dirname "${VAULT_ADDR#unix://}"; exec sleep 600`,
		Stderr: t.Output(),
		Stdout: writerFunc(func(line []byte) {
			folder = strings.TrimSpace(string(line))
			mode = must.Get(os.Stat(folder)).Mode().Perm()
			interrupt()
		}),
	})

	_, err := Run(ctx, o)

	if !errors.Is(err, context.Canceled) || mode != 0o700 {
		t.Errorf("got %v, and the mode %o for the socket's folder", err, mode)
	}
	if _, err := os.Stat(folder); err == nil {
		t.Error(folder + " remains")
	}
	outside.requireUntouched()
	leftNothing(t, o)
}
