package resource_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// token is no real one, and no scanner takes it for one in this file.
var token = "hv" + "s." + strings.Repeat("aB3dE5gH", 4)

func TestVaultConfigSecrets(t *testing.T) {
	v := &resource.VaultConfig{Path: "/run/vault/vault.hcl", Name: "x", Secrets: []string{"access_key", "credentials", "password", "pin", "secret_key", "token"}}
	for name, c := range map[string]struct {
		config string
		want   string // what is reported, "" for no secret
	}{
		"a setting":                   {"seal \"transit\" {\n token = \"hush\"\n}\n", "seal.transit.token is set"},
		"a number":                    {"seal \"pkcs11\" {\n pin = 4711\n}\n", "seal.pkcs11.pin is set"},
		"a quoted name":               {"seal \"transit\" {\n \"Token\" = \"hush\"\n}\n", "seal.transit.token is set"},
		"JSON":                        {`{"seal": {"transit": {"token": "hush"}}}`, "seal.transit.token is set"},
		"a here-document":             {"seal \"gcpckms\" {\n credentials = <<EOT\n{\"private_key_id\": \"x\"}\nEOT\n}\n", "seal.gcpckms.credentials is set"},
		"a key with a slash":          {"seal \"awskms\" {\n secret_key = \"/" + strings.Repeat("aB3dE5gH/7jK9", 3) + "\"\n}\n", "seal.awskms.secret_key is set"},
		"another name":                {"note = \"" + token + "\"\n", "note contains a token of Vault"},
		"an old token":                {"# root: s" + "." + strings.Repeat("aB3dE5gH", 3) + "\n", "the comment in line 1 contains a token of Vault"},
		"a password in a URL":         {"storage \"postgresql\" {\n connection_url = \"postgres://vault:password@db/vault\"\n}\n", "connection_url contains a password in a URL"},
		"a string of several":         {"x = \"provider=aws Secret_Key=hush\"\n", "x contains secret_key="},
		"a comment":                   {"ui = true\n\n# token = \"" + token + "\"\n", "the comment in line 3 contains a token of Vault"},
		"a comment, no known format":  {"ui = true # and\n# more:\n# seal \"pkcs11\" {\n#   pin = \"4711-0815\"\n# }\n", "the comment in line 4 contains a value of pin"},
		"a comment, as a variable":    {"/*\n export PASSWORD=hunter22\n*/\n", "the comment in line 2 contains a value of password"},
		"a key in a comment":          {"# -----BEGIN RSA PRIVATE KEY-----\n# MIIEpAIBAAKCAQEAabcdefgh\n", "the comment in line 1 contains a private key"},
		"a byte-order mark":           {"\xef\xbb\xbfa {\r\n token = \"hush\"\r\n}\r\n", "a.token is set"},
		"after the end of JSON":       {"{\"ui\": true}\ntoken = \"" + token + "\"\n", "a token of Vault"},
		"a file that nobody can read": {"token = " + token + "\n", "a token of Vault"},

		"references":           {"a {\n token = \"env://T\"\n pin = \"file:///run/pin\"\n credentials = \"/run/gcp.json\"\n password = \"\"\n}\n", ""},
		"templates":            {"a {\n token = \"${token}\"\n pin = \"{{ pin }}\"\n password = \"<password>\"\n access_key = \"$ACCESS_KEY\"\n secret_key = \"...\"\n}\nb = \"postgres://vault:${PASSWORD}@db\"\n", ""},
		"sentences":            {"# The token: read it from the file. password = the one of the HSM\n# pin=\n", ""},
		"a package's examples": {"#  pin            = \"AAAA-BBBB-CCCC-DDDD\"\n#  access_key = \"AKIAIOSFODNN7EXAMPLE\"\n#  token = \"your-token\"\n#  password = \"REPLACE_ME\"\n", ""},
	} {
		t.Run(name, func(t *testing.T) {
			h := hosttest.New().File(v.Path, c.config)
			if c.want == "" {
				expect(t, v, h, control.Pass, "no plaintext secrets")
				return
			}
			expect(t, v, h, control.Fail, c.want)
			for _, o := range v.Verify(t.Context(), h, control.StageBoot) {
				if strings.Contains(o.Got, token) || strings.Contains(o.Got, "hush") {
					t.Errorf("the report contains the secret: %s", o.Got)
				}
			}
		})
	}
}

// A recording contains no secret, and a check of it has the result of the host.
func TestVaultConfigSecretsOfARecording(t *testing.T) {
	v := &resource.VaultConfig{Path: "/run/vault/vault.hcl", Name: "x", Secrets: []string{"token", "password"}}
	for config, want := range map[string]control.Outcome{
		"a { token = \"hush\" }\n":                             control.Fail,
		"a { token = \"<token>\" }\n":                          control.Pass,
		"# the old one was " + token + "\n":                    control.Fail,
		"# token = \"hunter22\"\n":                             control.Fail,
		"# token = \"<token>\"\n":                              control.Pass,
		"listener \"tcp\" {\n max_json_token = 500000000\n}\n": control.Pass,
		"a = \"postgres://me:hunter22@db/x\"\n":                control.Fail,
		"a = \"postgres://me:${PASSWORD}@db/x\"\n":             control.Pass,
	} {
		h := hosttest.New().File(v.Path, config)
		recorder := capture.NewRecorder(h)
		expect(t, v, recorder, want, "")
		var out strings.Builder
		if _, err := recorder.WriteTo(&out); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(out.String(), token) || strings.Contains(out.String(), "hunter22") {
			t.Errorf("%q: the recording contains the secret", config)
		}
		replay, err := capture.ReplayBytes([]byte(out.String()))
		if err != nil {
			t.Fatal(err)
		}
		expect(t, v, replay, want, "")
	}
}
