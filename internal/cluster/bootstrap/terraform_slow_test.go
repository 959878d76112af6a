//go:build slow

package bootstrap

import (
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// usualAdditions are the other objects that the manual says the provisioner can manage.
const usualAdditions = `
variable "folder" {
  default = ""
}
resource "vault_mount" "more" {
  for_each = { issuing = "pki", transit = "transit", kv = "kv", database = "database", ssh = "ssh" }
  path     = "${var.folder}${each.key}"
  type     = each.value
  options  = each.key == "kv" ? { version = "2" } : null
}
resource "vault_pki_secret_backend_intermediate_cert_request" "issuing" {
  backend     = vault_mount.more["issuing"].path
  type        = "internal"
  common_name = "Issuing CA"
}
resource "vault_pki_secret_backend_root_sign_intermediate" "issuing" {
  backend     = vault_mount.pki.path
  issuer_ref  = vault_pki_secret_backend_root_cert.apps.issuer_id
  csr         = vault_pki_secret_backend_intermediate_cert_request.issuing.csr
  common_name = "Issuing CA"
  ttl         = "8760h"
}
resource "vault_pki_secret_backend_intermediate_set_signed" "issuing" {
  backend     = vault_mount.more["issuing"].path
  certificate = vault_pki_secret_backend_root_sign_intermediate.issuing.certificate
}
resource "vault_pki_secret_backend_issuer" "issuing" {
  backend     = vault_mount.more["issuing"].path
  issuer_ref  = vault_pki_secret_backend_intermediate_set_signed.issuing.imported_issuers[0]
  issuer_name = "first"
}
resource "vault_pki_secret_backend_crl_config" "issuing" {
  backend = vault_mount.more["issuing"].path
  expiry  = "48h"
}
resource "vault_transit_secret_backend_key" "app" {
  backend          = vault_mount.more["transit"].path
  name             = "app"
  deletion_allowed = true
}
resource "vault_kv_secret_backend_v2" "kv" {
  mount        = vault_mount.more["kv"].path
  max_versions = 5
}
resource "vault_database_secret_backend_connection" "app" {
  backend           = vault_mount.more["database"].path
  name              = "app"
  allowed_roles     = ["app"]
  verify_connection = false
  postgresql {
    connection_url = "postgres://127.0.0.1:1/app"
  }
}
resource "vault_database_secret_backend_role" "app" {
  backend             = vault_mount.more["database"].path
  name                = "app"
  db_name             = vault_database_secret_backend_connection.app.name
  creation_statements = ["CREATE ROLE \"{{name}}\""]
}
resource "vault_database_secrets_mount" "other" {
  path = "${var.folder}other"
  postgresql {
    name              = "other"
    connection_url    = "postgres://127.0.0.1:1/other"
    verify_connection = false
  }
}
resource "vault_ssh_secret_backend_ca" "ssh" {
  backend              = vault_mount.more["ssh"].path
  generate_signing_key = true
  key_type             = "ssh-ed25519"
}
resource "vault_mount" "root" {
  path = "${var.folder}root-ca"
  type = "pki"
}
resource "vault_pki_secret_backend_root_cert" "root" {
  backend     = vault_mount.root.path
  type        = "internal"
  common_name = "Another CA"
  key_type    = "ec"
  key_bits    = 256
}
resource "vault_pki_secret_backend_role" "root" {
  backend         = vault_mount.root.path
  name            = "web"
  allowed_domains = ["example.net"]
}
`

var issuedCertificate = regexp.MustCompile(`(?s)\ncertificate +(-----BEGIN.*?-----END CERTIFICATE-----)`)

func TestProvisionerAppliesTheExampleOfTheVaultProvider(t *testing.T) {
	w := newWorld(t, servertest.Product().ID, servertest.Variable())
	r := newLogins(t, w.start(12, w.seal), "cert")
	provisioner := r.clients["provisioner"]
	for program, folder := range map[terraform.Program]string{terraform.Terraform: "eu/prod/shop/", terraform.OpenTofu: ""} {
		t.Run(string(program), func(t *testing.T) {
			tf := terraform.New(t, program, "examples/vault-provider", "vault")
			tf.Env = append(tf.Env, "VAULT_ADDR="+r.v.url(), "VAULT_TOKEN="+provisioner.token,
				"VAULT_CACERT="+filepath.Join(r.v.dir, "ca.crt"), "VAULT_TLS_SERVER_NAME="+r.v.name+".nodes.example.net")
			tf.UseReadme()
			page := docstest.Follow(t, "examples/vault-provider/README.md")
			sh := docstest.NewShell(t, tf.Dir, tf.EnvForCaller()...)
			sh.Link("terraform", tooltest.Path(t, string(program)))
			sh.Link("vault", w.binary)
			sh.Replace("https://vault.example.net:8200", r.v.url())
			sh.Write("ca.pem", string(w.ca.PEM))
			sh.Do("unset VAULT_ADDR VAULT_CACERT VAULT_TOKEN TF_INPUT")
			sh.Stdin = commandtest.Keyboard(t, provisioner.token+"\nyes\n")
			out := sh.Run(page.Step("terraform apply"))
			// init warns about the test's local mirror of the provider.
			if _, applied, found := strings.Cut(out, "successfully initialized"); !found || strings.Contains(applied, "Warning") {
				t.Error(out)
			}
			if drift := tf.Plan(); len(drift) > 0 {
				t.Errorf("the second plan changes %v:\n%s", drift, tf.Run("show", "plan"))
			}
			state, err := os.ReadFile(filepath.Join(tf.Dir, "terraform.tfstate"))
			if err != nil || strings.Contains(string(state), "PRIVATE KEY") || strings.Contains(string(state), "hvs.") {
				t.Errorf("the state contains a secret, or cannot be read: %v", err)
			}

			printed := sh.Run(page.Step("approle/login"))
			issued, err := certificates.Parse([]byte(issuedCertificate.FindStringSubmatch(printed)[1]))
			if err == nil {
				roots := certificates.Pool([]byte(tf.Output("ca")))
				_, err = issued[0].Verify(x509.VerifyOptions{DNSName: "shop.apps.example.net", Roots: roots})
			}
			if err != nil {
				t.Errorf("the application's certificate: %v", err)
			}
			provisioner.mayNot(t, `POST pki-apps/issue/web {"common_name":"shop.apps.example.net"}`)

			changes := tf.Plan("-var=domain=other.example.net")
			if len(changes) != 1 || changes["vault_pki_secret_backend_role.web"] != "update" {
				t.Errorf("another domain changes %v", changes)
			}
			tf.Run("apply", "-auto-approve", "-var=domain=other.example.net")

			tf.Write("more.tf", usualAdditions)
			tf.Write("folder.auto.tfvars", fmt.Sprintf("folder = %q", folder))
			tf.Run("apply", "-auto-approve")
			if drift := tf.Plan(); len(drift) > 0 {
				t.Errorf("with the additions, the second plan changes %v:\n%s", drift, tf.Run("show", "plan"))
			}

			tf.Run("destroy", "-auto-approve")
			left := fmt.Sprint(r.root.may(t, "GET sys/mounts").Data, r.root.may(t, "GET sys/auth").Data,
				r.root.may(t, "LIST sys/policies/acl").Data)
			for _, name := range []string{"pki-apps/", "database/", "approle/", " web"} {
				if strings.Contains(left, name) {
					t.Errorf("%s was not destroyed", name)
				}
			}
			r.login(t, "agent")
		})
	}
}
