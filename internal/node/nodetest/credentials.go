// Package nodetest has credentials and other helpers for tests of a node.
package nodetest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// Credentials returns a node.hcl with TLS material for hosts.
func Credentials(ca *certtest.CA, config string, hosts ...string) node.Credentials {
	cert, key := ca.Issue(certtest.Today(), hosts...)
	return node.Credentials{Config: []byte(config), Material: reference.Material{
		Cert: cert, Key: reference.NewSecret(key), CA: ca.PEM,
		From: reference.TLS{Cert: node.DefaultCert, Key: node.DefaultKey, CA: node.DefaultCA},
	}}
}

// WriteCredentials writes a credentials directory like systemd does, and returns its path.
func WriteCredentials(t testing.TB, c node.Credentials) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range map[string][]byte{
		node.CredentialConfig: c.Config, node.CredentialCert: c.Cert,
		node.CredentialKey: c.Key.Reveal(), node.CredentialCA: c.CA,
	} {
		if content == nil {
			continue
		}
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o400); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
