package modules_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
)

// nodeConfigModule returns modules/node-config with valid variables, to which a test adds "case.auto.tfvars".
func nodeConfigModule(t *testing.T, program terraform.Program) *terraform.Workspace {
	t.Helper()
	variables, err := os.ReadFile("testdata/node-config.tfvars")
	if err != nil {
		t.Fatal(err)
	}
	w := terraform.New(t, program, "modules/node-config")
	w.Write("terraform.tfvars", string(variables))
	return w
}

const (
	alice     = `"age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"`
	bob       = `"age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg"`
	carol     = `"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIONZk24sldKAyavDf7QXCy8EctEpourMB1TSgbjWf8hC"`
	tlsSecret = `tls_secret = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:vault-tls-AbCdEf"` + "\n"
	operators = `operators = ["10.8.0.1"]` + "\n"

	operatorAPI = operators + `operator_ca = "file:/etc/operators.pem"` + "\n"
)

func TestNodeCheckAcceptsEveryModeOfTheModules(t *testing.T) {
	eachProgram(t, func(t *testing.T, program terraform.Program) {
		w := nodeConfigModule(t, program)
		// The second text is part of the outputs, with white space left out.
		for _, c := range [][2]string{
			{``, `strict_egress=true`},
			{`strict_egress = false`, `egress=["0.0.0.0/0"]`},
			{tlsSecret + `pki_address = null`, `server_name="vault.example.net"`},
			{tlsSecret, `fallback{`},
			{tlsSecret + "pki_address = null\ncluster_issuer = true", `issuer"cluster"{names=["vault.example.net"]}fallback{`},
			{operatorAPI + "keep_shares_on_node = true\nprovisioner = " + carol, `keep_on_node=true`},
			{operatorAPI + `operator_revoked = ["1f:0a"]`, `revoked=["1f:0a"]}`},
			{`key_holders = { alice = ` + alice + `, carol = ` + carol + " }\nthreshold = 2", `age="ssh-ed25519`},
			{``, `strict_egress=true#strongroom:hide_uninitialised}`}, // Earlier images would refuse the key.
			{operators + `restore = true`, `clients=["10.8.0.1/32",]`},
			{operators + `restore = true`, `strict_egress=true}`},
			{tlsSecret + `pki_address = "https://Vault.example.net:8200/"`, `issues_itself=true`},
			{operators + `clients = ["10.0.0.0/16", "10.0.0.0/8", "10.0.0.0/8", "11.0.0.1", "11.0.0.1/32", "2001:db8::7",
				"2001:db8::/48", "2001:db9::"]`, `clients=["10.0.0.0/8","11.0.0.1/32","2001:db8::/48","2001:db9::/128",]`},
			{operators + `restore = true`, `size=1`},
			{operators + `operator_ca = "file:/etc/operators.pem"`, `["10.8.0.1/32",])"port"=9811`},
			{`pki_address = "https://10.3.0.9/"`, `["10.3.0.9/32",]"port"=443"udp"=false`},
			{`pki = { mount = "pki/nodes", namespace = "ops", auth_mount = "ec2" }`, `mount="ec2"`},
			{`egress = ["*.example.net:443", "10.4.0.7:636", "10.4.0.0/24:1", "10.3.0.0/16", "10.5.0.1", "2001:db8::/32",
				"[2001:db8::7]:53"]`, `["2001:db8::7/128",]"port"=53"udp"=true`},
			{`backup = { every = "15m", keep_for = "1d12h", keep_least = 2, keep_most = 2 }`, `keep_most=2`},
			{`key_holders = { "a.b_c" = ` + alice + " }\nthreshold = 1\n" + `replaces = ["unknown"]`, `share"a.b_c"`},
			{"monitoring = []\n" + `extra_config = "server {\n  ui = true\n}"`, `ingress=[]`},
		} {
			w.Write("case.auto.tfvars", c[0])
			_, outputs, _ := strings.Cut(w.Run("apply", "-auto-approve"), "\nOutputs:")
			if !strings.Contains(strings.Join(strings.Fields(outputs), ""), c[1]) {
				t.Errorf("with %s, the outputs lack %s:%s", c[0], c[1], outputs)
			}
			checkNodeConfig(t, w.Output("text"))
		}
		// Earlier images refuse this key, so it appears only if it is set.
		w.Write("case.auto.tfvars", `backup = { keep_audit_for = "90d" }`)
		w.Run("apply", "-auto-approve")
		if kept := checkForImage(t, w.Output("text"), feature.Current).Config.Snapshot.KeepAuditFor; kept != 90*24*time.Hour {
			t.Errorf("the audit log is kept for %s", kept)
		}
	})
}

func TestWrongVariablesFailThePlan(t *testing.T) {
	eachProgram(t, func(t *testing.T, program terraform.Program) {
		w := nodeConfigModule(t, program)
		for variables, message := range map[string]string{
			`name = "Vault"`:                                    "name must",
			`hostname = "https://vault.example.net"`:            "hostname must",
			`node_count = 4`:                                    "node_count must",
			`disk_size = 10.5`:                                  "disk_size must",
			`data_disk_size = 20`:                               "data_disk_size must",
			"data_disk_size = 100\ndisk_size = 50":              "disk_size must be below",
			`clients = ["0.0.0.0/0"]`:                           "clients must",
			`clients = ["0.0.0.0"]`:                             "clients must",
			`operators = ["::"]`:                                "operators must",
			`monitoring = ["10.0.0.1/8"]`:                       "monitoring must",
			`operators = ["admin.example.net"]`:                 "operators must",
			`log_receivers = [""]`:                              "log_receivers must",
			`egress = ["db.example.net"]`:                       "egress must",
			`egress = ["db.example.net:65536"]`:                 "egress must",
			`egress = ["https://example.net:443"]`:              "egress must",
			`egress = ["10.0.0.1/8:443"]`:                       "egress must",
			`egress = ["10.0.0.256:443"]`:                       "egress must",
			`ca = "/etc/ca.pem"`:                                "ca must",
			`ca = "file:/etc\\ca.pem"`:                          "ca must",
			`tls_secret = "projects/p/secrets/%%{x}"`:           "tls_secret must",
			`pki_address = "pki.example.net:8200"`:              "pki_address must",
			`pki_address = "https://pki:8200/v1"`:               "pki_address must",
			`pki_address = null`:                                "need a certificate",
			`pki = { role = "" }`:                               "pki must",
			`tls_secret = "-----BEGIN"`:                         "tls_secret must",
			`key_holders = {}`:                                  "key_holders must",
			`key_holders = { a = ` + alice + ` }`:               "threshold must",
			`threshold = 1`:                                     "threshold must",
			`provisioner = "AGE-SECRET-KEY-1"`:                  "provisioner must",
			`admins = ["*"]`:                                    "admins must",
			`admins = ["*.*.example.net"]`:                      "admins must",
			`break_glass = []`:                                  "break_glass must",
			`backup_recipients = []`:                            "backup_recipients must",
			`backup = { every = "5m" }`:                         "backup.every",
			`backup = { keep_for = "30" }`:                      "backup.every",
			`backup = { keep_audit_for = "12h" }`:               "backup.every",
			`backup = { keep_most = 3 }`:                        "backup.keep_least",
			`cluster_issuer = true`:                             "exclude each other",
			`keep_shares_on_node = true`:                        "require operator_ca",
			`operator_revoked = ["bob"]`:                        "operator_revoked must",
			`restore = true`:                                    "require operators",
			`extra_config = "firewall {\n}"`:                    "extra_config must",
			`key_holders = { a = "age1", b = "" }`:              "key_holders must",
			`key_holders = { a = ` + bob + `, b = ` + bob + `}`: "key of their own",

			`key_holders = { a = ` + alice + `, b = ` + bob + ` }`:           "fewer than three",
			`key_holders = { a = ` + alice + `, provisioner = ` + bob + ` }`: "not be provisioner",
			operators + `operator_ca = "file:/etc/ssl/certs/vault-ca.pem"`:   "must differ",
			`extra_config = "` + strings.Repeat("#", 16384) + `"`:            "longer than",
		} {
			w.Write("case.auto.tfvars", variables)
			_, err := w.Try("plan")
			if err == nil || !strings.Contains(strings.Join(strings.Fields(err.Error()), " "), message) {
				t.Errorf("%.80s: got %.2000v, want %q", variables, err, message)
			}
		}
	})
}
