package plugintest

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// Vendor is a mirror on this machine, with one made-up release of Vault signed by a made-up key.
type Vendor struct {
	url, fingerprint string
	key, authorities []byte
	signer           *openpgp.Entity
	Files            map[string]string // by path
}

// NewVendor starts the mirror. The release has this program.
func NewVendor(t testing.TB, program []byte) *Vendor {
	t.Helper()
	key, err := openpgp.NewEntity("Vendor", "", "vendor@example.com", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	if err != nil {
		t.Fatal(err)
	}
	var public bytes.Buffer
	if err := key.Serialize(&public); err != nil {
		t.Fatal(err)
	}
	v := &Vendor{fingerprint: fmt.Sprintf("%X", key.PrimaryKey.Fingerprint), key: public.Bytes(), signer: key, Files: map[string]string{
		"/index.json": `{"versions":{"1.21.1":{},"2.0.4":{},"2.1.0-rc1":{}}}`,
	}}
	v.Publish(t, "", "vault", "2.0.4", program)
	mirror := httptest.NewTLSServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if content, ok := v.Files[r.URL.Path]; ok {
			fmt.Fprint(rw, content)
			return
		}
		http.NotFound(rw, r)
	}))
	t.Cleanup(mirror.Close)
	v.url = mirror.URL
	v.authorities = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: mirror.Certificate().Raw})
	return v
}

// Publish adds a signed release below a path of the mirror. It does not change the index.
func (v *Vendor) Publish(t testing.TB, base, product, version string, program []byte) {
	t.Helper()
	name := product + "_" + version
	var archive, signature bytes.Buffer
	z := zip.NewWriter(&archive)
	file, err := z.Create(product)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := file.Write(program); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	sums := fmt.Sprintf("%x  %s_linux_amd64.zip\n", sha256.Sum256(archive.Bytes()), name)
	if err := openpgp.DetachSign(&signature, v.signer, strings.NewReader(sums), nil); err != nil {
		t.Fatal(err)
	}
	prefix := base + "/" + version + "/" + name
	v.Files[prefix+"_SHA256SUMS"] = sums
	v.Files[prefix+"_SHA256SUMS.sig"] = signature.String()
	v.Files[prefix+"_linux_amd64.zip"] = archive.String()
}

// URL returns the address of the mirror.
func (v *Vendor) URL() string { return v.url }

// Write puts the files that [Vendor.Attributes] names into the directory of a template.
func (v *Vendor) Write(t testing.TB, dir string) {
	t.Helper()
	for name, content := range map[string][]byte{"vendor.gpg": v.key, "ca.pem": v.authorities} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// Attributes are those of a data source strongroom-release that resolves the release.
func (v *Vendor) Attributes() string {
	return fmt.Sprintf(`
  product      = "vault"
  version      = "~> 2.0"
  mirror       = %q
  mirror_ca    = "ca.pem"
  key_file     = "vendor.gpg"
  fingerprints = [%q]`, v.url, v.fingerprint)
}
