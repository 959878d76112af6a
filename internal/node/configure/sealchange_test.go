package configure_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

const twoSeals = `
seal "transit" {
  disabled = true
  address  = "https://old.example:8200"
  key_name = "unseal"
  token    = "credential:strongroom.seal.token"
}
seal "transit" {
  address  = "https://new.example:8200"
  key_name = "unseal"
  token    = "credential:strongroom.seal2.token"
}
`

func TestTwoSealsHaveTheirOwnSecretsAndAreBothChecked(t *testing.T) {
	o, _, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), config+twoSeals, "node.example", "127.0.0.1"))
	put(t, o.Credentials, "strongroom.seal2.token", "new")
	if _, err := configure.Run(t.Context(), o); err == nil || !strings.Contains(hints.Render(err), "disabled seal: token") {
		t.Errorf("without the token of the old seal: %v", err)
	}
	put(t, o.Credentials, "strongroom.seal.token", "old")
	if _, err := configure.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	written := read(t, o.Root, vault.Config)
	for file, want := range map[string]string{"/seal/token": "new", "/seal/disabled_token": "old"} {
		if got := read(t, o.Root, vault.Run+file); got != want || !strings.Contains(written, vault.Run+file) {
			t.Errorf("%s contains %q, and the configuration is:\n%s", file, got, written)
		}
	}

	controls := checktest.Compile(t, checktest.Profile()).Controls
	for spoiled, want := range map[string]string{"": "", "old": "vault-seal-authenticated", "new": "vault-seal-authenticated"} {
		h := hosttest.New().File(vault.Config, strings.Replace(written, "https://"+spoiled+".example", "http://plain.example", 1))
		failed := ""
		for _, c := range controls {
			for _, r := range c.Resources {
				if _, isConfig := r.(*resource.VaultConfig); !isConfig {
					continue
				}
				for _, observed := range r.Verify(t.Context(), h, control.StageBoot) {
					if observed.Outcome != control.Pass && observed.Outcome != control.NotApplicable {
						failed += c.ID
					}
				}
			}
		}
		if failed != want {
			t.Errorf("with plain HTTP for the seal %q, %q fails, want %q", spoiled, failed, want)
		}
	}
}
