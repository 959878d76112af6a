//go:build bake && slow

package story

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// firstDay is an admin in a company.
type firstDay struct {
	*user
	company *company
	page    *docstest.Guide
}

// TestFirstDayInACompany goes from init to the teardown behind a mandatory proxy, and runs the commands of
// docs/start/logins.md.
func TestFirstDayInACompany(t *testing.T) {
	d := firstDay{install(t, emptyDisk(t)), newCompany(t), docstest.Follow(t, "docs/start/logins.md")}
	d.company.employ(d.user)
	d.describeCluster()
	d.start()
	d.moveToCompanyCA()

	d.connectProvider()
	d.admitTeam()
	d.admitApplication()
	j := jobs{d.user, d.page}
	j.admit()

	d.upgrade()
	d.requireLogins()
	j.outlastAdmin()

	d.loseEverythingButTheBucket()
	d.restore()
	d.requireLogins()
	j.dismiss()

	d.tearDown()
	for _, host := range []string{"deb.debian.org", storeName} {
		if !strings.Contains(d.company.proxy.Log.String(), host) {
			t.Errorf("the proxy has seen no request for %s", host)
		}
	}
}

func (d firstDay) describeCluster() {
	d.writeDirectory("--platform container --backup-store " + d.company.bucket() + ` --backup-store-ca "$COMPANY/root.pem"` +
		` --backup-access-key vault --backup-secret-key-file "$COMPANY/secret-key"`)
	d.edit("try/"+containersFile, `auth "cert" \{\}`, fmt.Sprintf(`$0
		proxy {
			url      = "http://%s:%d"
			no_proxy = [%[1]q]
		}`, network.HostName, d.company.proxyPort))
}

// fails runs a script, which must fail and print some texts.
func (d firstDay) fails(script string, texts ...string) {
	d.t.Helper()
	output, err := d.run(script)
	if err == nil {
		d.t.Fatal("the command has succeeded")
	}
	d.requireTexts(output, texts)
}

// guide returns the commands on the page that contain a text, for the caller to run.
func (d firstDay) guide(containing string) (script string) {
	d.page.Step(containing).RunWith(func(commands string) { script = d.withOurNames(commands) })
	return script
}

func (d firstDay) withOurNames(code string) string {
	return strings.NewReplacer(
		"login prod", "login try",
		"sso.example.net:443", d.company.provider(),
		"sso.example.net", d.company.provider(),
		"VAULT_ADDR=https://vault.example.net", "VAULT_ADDR=https://10.0.2.66",
		"10.2.0.0/24", network.Subnet.String(),
	).Replace("\n" + code)
}

func (d firstDay) connectProvider() {
	d.types(`cp "$COMPANY/client-secret" .; cp "$COMPANY/root.pem" company-ca.pem`)
	line := strings.TrimSpace(d.withOurNames(d.page.File("egress =")))
	d.fails(d.guide("vault auth enable oidc"), "error checking oidc discovery URL")
	d.types("for try in $(seq 30); do imagebuild status try | grep -A9 Blocked && break; sleep 1; done", d.company.provider(), line)
	d.types(login + "vault auth disable oidc")

	d.edit("try/"+containersFile, `(?m)^ *egress += \[\]`, line)
	d.types(up)
	d.types(d.guide("vault auth enable oidc"))
	d.types(login + d.guide("auth/oidc/role/person"))
	d.types("if imagebuild status try | grep Blocked; then false; fi")
}

// browser stands for a person who is logged in at the provider.
const browser = `#!/bin/sh
curl --silent --show-error --location --cacert ca.pem -H "X-Remote-User: $PERSON" -H "X-Remote-Group: $GROUP" -o /dev/null "$1" &
`

// asClient begins a script of somebody who has only the company's root CA, and the way into the lab.
const asClient = `export VAULT_PROXY_ADDR="http://127.0.0.1:$(cat try/lab.state/proxy-port)"
	export HOME="$PWD/client"; cd client; rm -f .vault-token; `

func (d firstDay) asPerson(group string) string {
	return asClient + "export GROUP=" + group + " PERSON=" + group + "@example.net" + d.guide("vault login -method=oidc")
}

func (d firstDay) admitTeam() {
	must.NoError(d.t, os.WriteFile(filepath.Join(d.home, "bin/xdg-open"), []byte(browser), 0o755))
	d.types(login + d.guide("vault policy write payments -") + d.guide("identity/group-alias"))
	d.types(d.asPerson("payments"), "Success! You are now authenticated")
	d.fails(d.asPerson("sales"), "Success! You are now authenticated", "Code: 403")
}

func (d firstDay) admitApplication() {
	d.types(login + d.guide("vault auth enable approle") + "cd client" + d.guide(">role-id"))
	application := asClient + d.guide("auth/approle/login")
	d.fails(application+"vault kv put secret/payments/database password=other", "example", "Code: 403")
}

func (d firstDay) requireLogins() {
	d.types(asClient+d.guide("auth/approle/login"), "example")
	d.types(d.asPerson("payments"), "Success! You are now authenticated")
}

// loseEverythingButTheBucket leaves what a clone of the directory contains.
func (d firstDay) loseEverythingButTheBucket() {
	d.types(login + "imagebuild snapshot take --yes")
	d.types("imagebuild lab remove try --yes; rm -rf try/out try/backups")
	d.types("imagebuild snapshot fetch try --from-store --newest")
}

// moveToCompanyCA has the company sign the root CA of the running cluster.
func (d firstDay) moveToCompanyCA() {
	d.types(`mkdir client; cp "$COMPANY/root.pem" client/ca.pem`)
	const status = asClient + "VAULT_CACERT=ca.pem VAULT_ADDR=https://10.0.2.66:8200 vault status"
	d.fails(status, "unknown authority")
	d.types(`imagebuild certificate request --key try/keys/ca-key.pem.age --output try.csr
		mkdir try/keys/company-ca
		cp "$COMPANY/root.pem" "$COMPANY/issuing.pem" try/keys/company-ca
		openssl x509 -req -in try.csr -copy_extensions copyall -CA "$COMPANY/issuing.pem" -CAkey "$COMPANY/issuing.key" \
			-days 365 -out try/keys/company-ca/try.crt`)
	d.types(up)
	d.types(status)
	d.types(getSecret, "example")
}

func (d firstDay) tearDown() {
	const archives = `find "$COMPANY/store" -name '*.age' | wc -l`
	before := d.types(archives)
	d.fails("imagebuild destroy try --yes --cluster prod")
	d.types(getSecret, "example")
	d.types("imagebuild destroy try --yes --cluster try", "The cluster try is destroyed.", "The backups and the image in s3:backups/try/")
	if d.types(archives) == before {
		d.t.Error("the bucket has got no last backup")
	}
	d.types("test ! -e try/lab.state; imagebuild destroy try --yes --cluster try", "There is nothing to destroy.")
	d.fails("imagebuild status try", "was destroyed")
	d.fails(up, "its backups were kept")
}
