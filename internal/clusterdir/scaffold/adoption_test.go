package scaffold

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/adopt"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const oldServer = `
cluster_name = "East_1"
api_addr     = "https://10.1.0.5:9200"
cluster_addr = "https://10.1.0.5:9201"
storage "raft" { path = "/opt/vault" }
listener "tcp" {
  address       = "0.0.0.0:9200"
  tls_cert_file = "/tls.crt"
  tls_key_file  = "/tls.key"
}
seal "transit" {
  address    = "https://10.3.0.9:8200"
  key_name   = "unseal"
  mount_path = "transit/"
  token      = "old"
}
`

const fromMove = withoutPeople + "from:move ca:ca.pem credential:strongroom.seal.token=token "

// adoptOldServer writes the result of adopt with a plugin, the old CA, and the seal's token.
func adoptOldServer(t *testing.T) pki.Pair {
	newUser(t)
	put(t, "vault.hcl", []byte(oldServer))
	plan := must.Get(adopt.New(adopt.Input{Files: must.Get(adopt.ReadFiles("vault.hcl")), Answers: map[string]string{
		"server_version": "1.21.1", "seal.token": "credential:strongroom.seal.token", "auth.mount": "nodes",
		"firewall.cluster_peers": "10.1.0.0/24", "firewall.api_clients": "10.2.0.0/16", "firewall.monitoring": "10.9.0.5",
		"firewall.egress": "db.example.net:5432", "operator.clients": "10.8.0.0/24", "operator.revoked": "ab",
	}}))
	must.Get(plan.Write("move", false))
	replace(t, "move/image.pkr.hcl", "  output_directory", fmt.Sprintf(`plugin {
  name = "acme"
  type = "secret"
  source = "${path.root}/plugins/acme"
  command = "acme"
  sha256 = "%x"
}
packages = ["opensc"]
output_directory`, sha256.Sum256([]byte("program"))))
	put(t, "move/plugins/acme", []byte("program"))
	root := must.Get(pki.NewRoot("old", time.Now().Add(time.Hour)))
	put(t, "ca.pem", slices.Concat(root.Certificate, root.Key))
	put(t, "token", []byte("hunter2"))
	return root
}

func replace(t *testing.T, path, old, with string) {
	put(t, path, bytes.Replace(must.Get(os.ReadFile(path)), []byte(old), []byte(with), 1))
}

func TestAdoptedNodesKeepTheClustersSettingsAndNeverBootstrap(t *testing.T) {
	root := adoptOldServer(t)
	result := must.Get(Init(t.Context(), request(fromMove+"ca-key:ca.pem")))
	requireNoSecret(t)
	site, seed := openSite(t)
	t.Logf("%s", site.Content)
	if got, want := site.Cluster(), (clusterdir.Cluster{Name: "East_1", Hostname: "vault.example.net", Size: 3, AuthMount: "nodes", Adopted: true,
		Seal: "transit address=https://10.3.0.9:8200 key_name=unseal mount_path=transit/"}); got != want {
		t.Errorf("got %+v", got)
	}
	if string(seed["strongroom.seal.token"]) != "hunter2" || !bytes.Equal(seed[node.CredentialCA], root.Certificate) {
		t.Error("the seed lacks the token or the CA")
	}
	must.Get(pki.OpenRoot("prod/keys"))
	c := site.Written.Machines[0].Config
	image := must.Get(bake.Expected("prod"))
	got := fmt.Sprintln(c.ClusterAddr, c.Join.Leaders, c.Firewall, c.Operator, image.Release, image.Parameters, result)
	for _, want := range []string{
		"192.0.2.11:9201", "192.0.2.13:9200", "10.1.0.5:9200", "10.2.0.0/16", "192.0.2.0/24", "db.example.net", "10.8.0.0/24", "[ab]",
		"1.21.1", "max_lease_ttl:768h", "secure_boot:on", "acme", "--mount nodes", "--api-port 9200", "need it: packages.",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from %s", want, got)
		}
	}
}

func TestAdoptionRefusesWhatCouldNotJoin(t *testing.T) {
	for want, c := range map[string]struct{ flags, file, old, with string }{
		"for strongroom.seal.token": {flags: withoutPeople + "from:move ca:ca.pem"},
		"exactly these credentials": {flags: fromMove + "credential:strongroom.tls.key=token"},
		"runs vault":                {flags: fromMove + "server:openbao"},
		"runs 1.21.1":               {flags: fromMove + "server-version:2.0.1"},
		"no effect: --threshold":    {flags: fromMove + "threshold:1"},
		"no PEM private key":        {flags: fromMove + "ca-key:token"},
		"adopt --output":            {flags: withoutPeople + "from:elsewhere"},
		"still contains FILL_IN":    {fromMove, "node.hcl", `"10.9.0.5"`, "FILL_IN"},
		"write the value out":       {fromMove, "image.pkr.hcl", `"9200"`, "var.port"},
		"api_prot":                  {fromMove, "image.pkr.hcl", "api_port", "api_prot"},
		"another SHA-256":           {fromMove, "plugins/acme", "program", "other"},
	} {
		adoptOldServer(t)
		if c.file != "" {
			replace(t, "move/"+c.file, c.old, c.with)
		}
		_, err := Init(t.Context(), request(c.flags))
		if _, absent := os.Stat("prod"); err == nil || !strings.Contains(hints.Render(err), want) || absent == nil {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// adoptListener gives the API's listener of the adopted node.hcl some settings.
func adoptListener(t *testing.T, settings string) {
	adoptOldServer(t)
	const start = "listener \"tcp\" {\n"
	replace(t, "move/node.hcl", start, start+settings+"\n")
}

func TestAdoptionRefusesAListenerThatKeepsTheAdminsOut(t *testing.T) {
	const onlyProxies = "proxy_protocol_behavior = \"deny_unauthorized\"\nproxy_protocol_authorized_addrs = "
	for settings, want := range map[string]string{
		"tls_disable_client_certs = true": "tls_disable_client_certs",
		"x_forwarded_for_authorized_addrs = \"10.2.0.9\"\nx_forwarded_for_reject_not_present = true":  "x_forwarded_for_reject_not_present",
		"x_forwarded_for_authorized_addrs = \"10.2.0.9\"\nx_forwarded_for_reject_not_present = false": "",
		onlyProxies + `"10.2.0.9"`:           "deny_unauthorized",
		onlyProxies + `"10.2.0.9,192.0.2.5"`: "",
		"}\nlistener \"tcp\" {\naddress = \"0.0.0.0:8443\"\ntls_disable_client_certs = true": "",
	} {
		adoptListener(t, settings)
		_, err := Init(t.Context(), request(fromMove))
		isExplained := err != nil && strings.Contains(hints.Render(err), want) && strings.Contains(hints.Render(err), "admins")
		if isExplained != (want != "") || err != nil && want == "" {
			t.Errorf("%s: got %v", settings, err)
		}
	}
}

func TestAdoptedListenerThatRequiresCertificatesTrustsTheAdmins(t *testing.T) {
	adoptListener(t, "tls_require_and_verify_client_cert = true\ntls_client_ca_file = \"credential:strongroom.clients.ca\"")
	clients := must.Get(pki.NewRoot("clients", time.Now().Add(time.Hour))).Certificate
	put(t, "clients.pem", clients)
	must.Get(Init(t.Context(), request(fromMove+"credential:strongroom.clients.ca=clients.pem")))
	site, seed := openSite(t)
	trusted := seed["strongroom.clients.ca"]
	if !bytes.Contains(trusted, clients) || !bytes.Contains(trusted, must.Get(os.ReadFile("prod/"+newCAFile))) {
		t.Errorf("the listener trusts %s", trusted)
	}
	must.NoError(t, site.CheckClientListener(clusterdir.View{}))
}
