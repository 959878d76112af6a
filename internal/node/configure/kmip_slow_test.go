//go:build slow

package configure_test

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
	serverconfig "github.com/strongroom/strongroom/internal/vault/config"
)

// OpenBao's library of the seal kmip gets the options and the files that configure has written, and uses a KMIP server
// that requires a client certificate.
func TestLibraryOfKMIPSealAcceptsTheRenderedOptions(t *testing.T) {
	tool := tooltest.Build(t, "openbao-kmip")
	cluster, keys := certtest.NewCA(t, certtest.Today()), certtest.NewCA(t, certtest.Today())
	block := fmt.Sprintf(`seal "kmip" {
  endpoint      = "127.0.0.1:%d"
  server_name   = "kms.example"
  kms_key_id    = "root-key"
  timeout       = 30
  encrypt_alg   = "AES_GCM"
  tls12_ciphers = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, TLS_RSA_WITH_AES_128_CBC_SHA256"
  ca_cert       = "credential:strongroom.seal.ca"
  client_cert   = "credential:strongroom.seal.client.crt"
  client_key    = "credential:strongroom.seal.client.key"
}
`, porttest.Reserve(t))
	withEgress := strings.Replace(config, "firewall {", "firewall {\n  egress = [\"192.0.2.9\"]", 1)
	o, _, _ := machine(t, nodetest.Credentials(cluster, withEgress+block, "node.example"))
	o.Server = openbao
	clientCert, clientKey := keys.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, certtest.Today(), "node.example")
	serverCert, serverKey := keys.Issue(certtest.Today(), "kms.example")
	put(t, o.Credentials, "strongroom.seal.ca", string(keys.PEM))
	put(t, o.Credentials, "strongroom.seal.client.crt", string(clientCert))
	put(t, o.Credentials, "strongroom.seal.client.key", string(serverKey))
	if _, err := configure.Run(t.Context(), o); err == nil || !strings.Contains(hints.Render(err), "client_cert and client_key") {
		t.Errorf("with the key of another certificate: %v", err)
	}
	put(t, o.Credentials, "strongroom.seal.client.key", string(clientKey))
	if _, err := configure.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}

	settings, err := serverconfig.Parse("openbao.hcl", []byte(read(t, o.Root, openbao.Config)))
	if err != nil {
		t.Fatal(err)
	}
	options := map[string]string{}
	for name, values := range settings.All() {
		if option, ok := strings.CutPrefix(name, "seal.kmip."); ok {
			options[option] = strings.Replace(values[0].Text, openbao.Run, o.Root+openbao.Run, 1)
		}
	}
	input, err := json.Marshal(options)
	if err != nil {
		t.Fatal(err)
	}
	put(t, o.Root, "kms.crt", string(serverCert))
	put(t, o.Root, "kms.key", string(serverKey))
	put(t, o.Root, "clients.crt", string(keys.PEM))
	try := exec.CommandContext(t.Context(), tool, "kms.crt", "kms.key", "clients.crt")
	var log bytes.Buffer
	try.Dir, try.Stdin, try.Stderr = o.Root, bytes.NewReader(input), &log
	if out, err := try.Output(); err != nil || string(out) != "unsealed\n" {
		t.Errorf("with %s: %q, %v\n%s", input, out, err, &log)
	}
}
