package configure_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	clouds "github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// cloudTools stand in for the clouds' command line tools: each copies the file that it is given to the file "stored".
const cloudTools = `
store() { for word; do case $word in *tls.pem) file=${word#file://}; cp "${file#--data-file=}" stored;; esac; done; }
aws() { store "$@"; }; gcloud() { store "$@"; }; az() { store "$@"; }
`

// workstation runs the commands of the page in a directory.
type workstation struct {
	t     *testing.T
	dir   string
	page  *docstest.Guide
	shell *docstest.Shell
}

func newWorkstation(t *testing.T) workstation {
	w := workstation{t: t, dir: t.TempDir(), page: docstest.Follow(t, "docs/standalone/cloud.md")}
	w.shell = docstest.NewShell(t, w.dir)
	w.shell.Do(cloudTools)
	return w
}

func (w workstation) run(steps ...string) {
	w.t.Helper()
	for _, containing := range steps {
		w.shell.Run(w.page.Step(containing))
	}
}

// ServeHTTP is the secret store of each cloud, with the file "stored" as its only secret.
func (w workstation) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") == "" { // Azure's client learns the scope from the challenge
		out.Header().Set("WWW-Authenticate",
			`Bearer authorization="https://login.microsoftonline.com/0", resource="https://vault.azure.net"`)
		out.WriteHeader(http.StatusUnauthorized)
		return
	}
	secret, _ := os.ReadFile(filepath.Join(w.dir, "stored"))
	out.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(out).Encode(map[string]any{
		"SecretString": string(secret), "payload": map[string][]byte{"data": secret}, "value": string(secret),
	})
}

// instanceCredentials is what the metadata services return for the identity of an instance.
func instanceCredentials(_, path string) (int, string) {
	if strings.HasSuffix(path, "/security-credentials/") {
		return http.StatusOK, "vault"
	}
	later := time.Now().Add(time.Hour)
	return http.StatusOK, fmt.Sprintf(`{"access_token": "token", "token_type": "Bearer", "expires_in": 3600,
		"expires_on": "%d", "Code": "Success", "AccessKeyId": "AKIAEXAMPLE", "SecretAccessKey": "secret",
		"Token": "session", "Expiration": %q}`, later.Unix(), later.Format(time.RFC3339))
}

// instance returns a machine in a cloud, whose node.hcl contains some blocks of the manual.
func (w workstation) instance(cloudName, host, blocks string) configure.Options {
	t := w.t
	secret := regexp.MustCompile(`\| ` + cloudName + " \\| `(.+)` \\|").FindStringSubmatch(w.page.Text)[1]
	o, _, _ := machine(t, node.Credentials{Config: []byte(strings.ReplaceAll(blocks, "SECRET", secret) + `
cluster { name = "prod" }
api_addr     = "https://vault.example.net:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
firewall {
  cluster_peers = ["10.0.0.0/8"]
  egress        = ["0.0.0.0/0"]
  strict_egress = false
}`)})
	if err := os.MkdirAll(o.Root+"/etc/ssl/certs", 0o755); err != nil {
		t.Fatal(err)
	}
	put(t, o.Root, "etc/ssl/certs/vault-ca.pem", read(t, w.dir, "ca.pem"))
	network := cloudtest.NewNetwork(t)
	network.Serve(host, w)
	instance := clouds.Instance{Metadata: cloudtest.MetadataFunc(instanceCredentials), HTTP: network.Client()}
	o.Secret = all.Providers().SecretStoreOf(secret).Reader(instance)
	return o
}

// expectCertificate checks which certificate the server has, after a boot or a renewal.
func expectCertificate(t *testing.T, o configure.Options, want string) {
	t.Helper()
	if got := read(t, o.Root, vault.Run+"/tls/tls.crt"); got != want {
		t.Fatalf("the server has\n%s\nwant\n%s", got, want)
	}
}

func withoutReload(context.Context) error { return nil }

func TestFirstVaultReadsOneCertificateFromEachCloud(t *testing.T) {
	for _, c := range []struct{ name, host, create, renew string }{
		{"AWS", "secretsmanager.eu-central-1.amazonaws.com", "create-secret", "put-secret-value"},
		{"Google Cloud", "secretmanager.googleapis.com", "gcloud secrets create", "gcloud secrets versions"},
		{"Azure", "vault-nodes.vault.azure.net", "az keyvault", "az keyvault"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorkstation(t)
			w.run("Vault root CA", "issue() {", "issue cluster", c.create)
			file := []byte(w.page.File(`group "aws"`))
			group, tls := must.Get(node.BlockText("", file, "group")), must.Get(node.BlockText("", file, "tls"))
			o := w.instance(c.name, c.host, fmt.Sprintf("%s\n%s", group, tls))
			if _, err := configure.Run(t.Context(), o); err != nil {
				t.Fatal(err)
			}
			expectCertificate(t, o, read(t, w.dir, "cluster.pem"))

			w.run("issue cluster", c.renew)
			if done, err := configure.Renew(t.Context(), o, withoutReload); err != nil || !done.TLS {
				t.Fatalf("renewal: %+v, %v", done, err)
			}
			expectCertificate(t, o, read(t, w.dir, "cluster.pem"))
		})
	}
}

func TestFallbackIsUsedOnlyUntilTheIssuerResponds(t *testing.T) {
	w := newWorkstation(t)
	w.run("Vault root CA", "issue() {", "issue cluster", "create-secret")
	o := w.instance("AWS", "secretsmanager.eu-central-1.amazonaws.com",
		docstest.Code(t, "../../../docs/standalone/cluster.md", `issuer "vault"`))
	ca := certtest.NewCA(t, certtest.Today())
	put(t, o.Root, "etc/ssl/certs/vault-ca.pem", read(t, w.dir, "ca.pem")+string(ca.PEM))
	away, issued := errors.New("the issuer is sealed"), ""
	o.Issue = func(_ context.Context, _ node.Issuer, _ reference.Reader, names []string) ([]byte, reference.Secret, error) {
		if away != nil {
			return nil, reference.Secret{}, away
		}
		cert, key := ca.Issue(certtest.Today(), names...)
		issued = string(cert)
		return cert, reference.NewSecret(key), nil
	}

	if _, err := configure.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	expectCertificate(t, o, read(t, w.dir, "cluster.pem"))
	if _, err := configure.Renew(t.Context(), o, withoutReload); err == nil || !strings.Contains(hints.Render(err), "fallback") {
		t.Errorf("a renewal without the issuer: %v", err)
	}

	away = nil
	if _, err := configure.Renew(t.Context(), o, withoutReload); err != nil {
		t.Fatal(err)
	}
	expectCertificate(t, o, issued)

	away = errors.New("the issuer is sealed again")
	if _, err := configure.Renew(t.Context(), o, withoutReload); err != nil {
		t.Fatal(err)
	}
	expectCertificate(t, o, issued)
}
