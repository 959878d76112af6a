package world

import (
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

// The transit seal at the hub.
const (
	SealAddress = "https://" + Hub + ":8200"
	SealToken   = "seal"
	sealCAPath  = Directory + "/seal/vault-ca.pem"

	// SealStanza belongs into the configuration of a server that is not a [Node].
	SealStanza = `seal "transit" {
  address         = "` + SealAddress + `"
  token           = "` + SealToken + `"
  tls_ca_cert     = "` + sealCAPath + `"
  key_name        = "unseal"
  mount_path      = "transit/"
  disable_renewal = "true"
}
`
	// SealBlock belongs into the node.hcl of a [Node], which gets the credentials by itself.
	SealBlock = `seal "transit" {
  address    = "` + SealAddress + `"
  token      = "credential:strongroom.seal.token"
  ca         = "credential:strongroom.seal.ca"
  key_name   = "unseal"
  mount_path = "transit/"
}
`
)

// Patience is for whatever has to succeed while there is no fault, on a machine that may be very busy.
const Patience = 3 * time.Minute

func (w *World) startSeal() {
	must.Do(os.Mkdir(Directory+"/seal", 0o755))
	seal := servertest.Dev(w.t, servertest.Binary(w.t, servertest.Vault), servertest.DevOptions{
		Address: Hub + ":8200", Token: SealToken, TLSDirectory: Directory + "/seal",
	})
	seal.TransitKey(w.t, "unseal")
	w.SealCA = seal.CA
}

// Write repeats a request until it has succeeded, or an earlier attempt has.
func (w *World) Write(client *vault.Client, token []byte, path string, body map[string]any) {
	eventually.Succeeds(w.t, "write "+path, Patience, func() error {
		err := client.Write(w.t.Context(), path, token, body, nil)
		if err != nil && strings.Contains(hints.Render(err), "already in use") {
			return nil
		}
		return err
	})
}
