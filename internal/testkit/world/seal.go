package world

import (
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node/nodetest"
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
	must(os.Mkdir(Directory+"/seal", 0o755))
	seal := exec.CommandContext(w.t.Context(), os.Getenv("VAULT_BINARY"), "server", "-dev-tls", "-dev-no-store-token",
		"-dev-root-token-id="+SealToken, "-dev-tls-cert-dir="+Directory+"/seal", "-dev-tls-san="+Hub,
		"-dev-listen-address="+Hub+":8200")
	seal.Env = []string{"HOME=" + Directory}
	must(seal.Start())
	nodetest.Eventually(w.t, "the seal has a certificate", Patience, func() (err error) {
		if w.SealCA, err = os.ReadFile(sealCAPath); err == nil {
			_, err = certificates.Parse(w.SealCA)
		}
		return err
	})
	client := vault.New(vault.Options{Address: SealAddress, CAs: certificates.Pool(w.SealCA), Timeout: time.Minute})
	w.Write(client, []byte(SealToken), "sys/mounts/transit", map[string]any{"type": "transit"})
	w.Write(client, []byte(SealToken), "transit/keys/unseal", map[string]any{})
}

// Write repeats a request until it has succeeded, or an earlier attempt has.
func (w *World) Write(client *vault.Client, token []byte, path string, body map[string]any) {
	nodetest.Eventually(w.t, "write "+path, Patience, func() error {
		err := client.Write(w.t.Context(), path, token, body, nil)
		if err != nil && strings.Contains(err.Error(), "already in use") {
			return nil
		}
		return err
	})
}
