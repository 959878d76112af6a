package auditsearch

import (
	"strings"
	"testing"
	"time"
)

func parsed(t *testing.T, members string) *entry {
	t.Helper()
	var e entry
	if !e.parse([]byte(`{"time":"2027-01-31T12:00:00Z","type":"response",` + members + `}`)) {
		t.Fatalf("no entry: %s", members)
	}
	return &e
}

func TestPathsMatchAsPeopleTypeThem(t *testing.T) {
	const kv = `"mount_type":"kv","mount_point":"secret/",`
	for request, c := range map[string]struct{ matches, others string }{
		kv + `"path":"secret/data/payments/db"`: {
			"secret/payments/db /secret/payments/db/ secret/data/payments/db /v1/secret/data/payments/db secret/payments secret / * secret/pay* secret/+/db */db",
			"secret/pay secret/payments/d secret/payments/db/x payments secret/db secret/+/payments/x secret/payments/d. secret/metadata",
		},
		kv + `"path":"secret/metadata/payments/"`:                                       {"secret/payments secret/payments/", "secret/payments/db"},
		kv + `"path":"secret/destroy/payments/db"`:                                      {"secret/payments/db", "secret/data"},
		kv + `"p\u0061th":"secret\/data/\u0070ayments//a\u0026b"`:                       {"secret/payments/a&b", ""},
		kv + `"path":"secret/data/payments/line\nbreak"`:                                {"secret/*break", ""},
		`"mount_type":"kv","mount_point":"team/kv/","path":"team/kv/data/data/x"`:       {"team/kv/data/x team/kv/data/data/x", "team/kv/x"},
		`"mount_type":"pki","mount_point":"pki/","path":"pki/data/x"`:                   {"pki/data/x", "pki/x"},
		`"path":"gone/data/x"`:                                                          {"gone/x", ""},
		`"mount_type":"system","mount_point":"sys/","path":"sys/policies/acl/Payments"`: {"sys/policies/acl/payments", ""},
		`"mount_type":"kv","mount_point":"eu/secret/","namespace":{"path":"eu/"},"path":"secret/data/db"`: {
			"eu eu/secret/db secret/db eu/secret/data/db", "us/secret/db",
		},
	} {
		e := parsed(t, `"request":{`+request+`}`)
		for want, paths := range map[bool]string{true: c.matches, false: c.others} {
			for typed := range strings.FieldsSeq(paths) {
				if newMatcher(Query{Paths: []string{typed}}).matches(e) != want {
					t.Errorf("%s matches %s: want %t", typed, request, want)
				}
			}
		}
	}
}

// "vault kv get" first asks for the secret's mount, and sends nothing more if that is denied.
func TestPathFindsARefusedPreflight(t *testing.T) {
	const preflight = `"request":{"mount_type":"system","mount_point":"sys/","path":"sys/internal/ui/mounts/secret/payments/db"}`
	for outcome, want := range map[string]bool{`"error":"permission denied",`: true, "": false} {
		e := parsed(t, outcome+preflight)
		if newMatcher(Query{Paths: []string{"secret/payments/db"}}).matches(e) != want {
			t.Errorf("with %q: want %t", outcome, want)
		}
	}
}

func TestPeopleAreNamedAndFound(t *testing.T) {
	for members, c := range map[string]struct{ shown, matches, others string }{
		`"auth":{"display_name":"cert-admins","metadata":{"cert_name":"admins","common_name":"alice@admins"}}`: {"alice cert-admins", "alice Alice alice@admins cert-admins", "ali lice"},
		`"auth":{"display_name":"token-rollout-alice","policies":["strongroom-rollout"]}`:                      {"alice token-rollout", "alice", "root"},
		`"auth":{"display_name":"corp-ldap-bob","metadata":{"username":"b\u006fb"},"entity_id":"e1"}`:          {"bob corp-ldap", "bob e1", "corp"},
		`"auth":{"display_name":"oidc-carol@example.net","metadata":{"role":"dev"}}`:                           {"carol@example.net oidc", "carol carol@example.net", "dev"},
		`"auth":{"display_name":"oidc-00u1a2b","metadata":{"email":"dan@example.net"}}`:                        {"dan@example.net oidc", "dan 00u1a2b", ""},
		`"auth":{"display_name":"okta-eu-00u7","metadata":{"email":"bob@example.net","username":"bsmith"}}`:    {"bob@example.net okta-eu-00u7", "bob bsmith 00u7", "okta"},
		`"auth":{"display_name":"entra-00u7","metadata":{"role":"dev","upn":"bob@example.net","n":1}}`:         {"entra-00u7 entra-00u7", "bob bob@example.net", "dev"},
		`"auth":{"display_name":"approle","metadata":{"role_name":"web","role":"x","email":"alice"}}`:          {"web approle", "web", "alice"},
		`"auth":{"display_name":"sso-carol@example.net"}`:                                                      {"sso-carol@example.net sso-carol@example.net", "carol carol@example.net", ""},
		`"auth":{"display_name":"approle","metadata":{"role_name":"web","username":"alice"}}`:                  {"web approle", "web", "alice"},
		`"auth":{"display_name":"token","metadata":{"username":"alice"},"entity_id":"e1"}`:                     {"e1 token", "e1", "alice"},
		`"auth":{"display_name":"token-ci","metadata":{"cert_name":"admins","common_name":"alice@admins"}}`:    {"token-ci token-ci", "ci", "alice"},
		`"auth":{"display_name":"token-alice","policies":["root"]}`:                                            {"root token-alice", "root", ""},

		`"response":{"auth":{"display_name":"userpass-bob","metadata":{"username":"bob"}}}`:                           {"bob userpass", "bob", ""},
		`"request":{"mount_point":"auth/userpass/","path":"auth/userpass/login/BoB"},"error":"invalid credentials"`:   {"BoB userpass", "bob", ""},
		`"auth":{"display_name":"root","policies":["root"]},"response":{"auth":{"display_name":"token-application"}}`: {"root root", "root", "application"},
		`"auth":{"token_type":"default"}`: {" ", "", "root"},
	} {
		e := parsed(t, members)
		if name, login := e.person(); name+" "+login != c.shown {
			t.Errorf("%s: shown as %q and %q", members, name, login)
		}
		for want, names := range map[bool]string{true: c.matches, false: c.others} {
			for name := range strings.FieldsSeq(names) {
				if e.isBy(name) != want {
					t.Errorf("%s is by %s: want %t", members, name, want)
				}
			}
		}
	}
}

func TestResults(t *testing.T) {
	const read = `"request":{"operation":"read","mount_type":"kv"},`
	for members, want := range map[string]Result{
		read + `"response":{"data":{"data":{},"metadata":{}}}`:          OK,
		read + `"response":{"data":{"error":"hmac","other":"hmac"}}`:    OK,
		read + `"response":{"wrap_info":{"ttl":60}}`:                    OK,
		read + `"response":{"mount_type":"kv"}`:                         NotFound,
		read + `"response":{"data":{"http_status_code":404}}`:           NotFound,
		read + `"error":"1 error occurred:\n\t* permission denied\n"`:   Denied,
		`"error":"invalid credentials"`:                                 Failed,
		`"response":{"data":{"error":"hmac"}}`:                          Failed,
		`"request":{"operation":"delete","mount_type":"kv"},"error":""`: OK,
	} {
		if got := parsed(t, members).result(); got != want {
			t.Errorf("%s: %s", members, got)
		}
	}
}

func TestWriteStandsForEveryOperationThatStoresAValue(t *testing.T) {
	m := newMatcher(Query{Operations: []string{"write"}})
	for operation, want := range map[string]bool{"create": true, "update": true, "patch": true, "read": false, "delete": false} {
		if m.matches(parsed(t, `"request":{"operation":"`+operation+`"}`)) != want {
			t.Errorf("%s: want %t", operation, want)
		}
	}
}

func TestDeletionIsFoundInEveryForm(t *testing.T) {
	const kv = `"mount_type":"kv","mount_point":"team/kv/",`
	const secret = "team/kv/payments/db team/kv/data/payments/db team/+/payments team/kv/pay* */db"
	for request, c := range map[string]struct{ matches, others string }{
		kv + `"operation":"delete","path":"team/kv/data/payments/db"`:     {secret, "team/kv/other"},
		kv + `"operation":"delete","path":"team/kv/metadata/payments/db"`: {secret, "team/kv/data/other"},
		kv + `"operation":"update","path":"team/kv/delete/payments/db"`:   {secret, "team/kv/other"},
		kv + `"operation":"create","path":"team/kv/destroy/payments/db"`:  {secret, "team/kv/other"},
		kv + `"operation":"update","path":"team/kv/undelete/payments/db"`: {"", secret},
		kv + `"operation":"update","path":"team/kv/data/destroy"`:         {"", "team"},
		kv + `"operation":"read","path":"team/kv/delete/payments/db"`:     {"", secret},

		`"operation":"delete","path":"sys/mounts/team/kv"`:                       {secret + " team sys/mounts t*/x", "team/kv2/db team/k other/*"},
		`"operation":"delete","path":"sys/mounts/kv","namespace":{"path":"eu/"}`: {"eu/kv/db kv/db", "us/kv/db"},
		`"operation":"update","path":"sys/mounts/team/kv"`:                       {"", secret},
		`"operation":"delete","path":"sys/auth/userpass"`:                        {"auth/userpass/users/bob", "userpass/users"},
		`"operation":"delete","path":"sys/namespaces/eu"`:                        {"eu/kv/db", "us/kv/db"},
		`"operation":"update","path":"auth/approle/role/web/secret-id/destroy"`:  {"auth/approle/role/web", ""},
		`"operation":"update","path":"identity/entity/batch-delete"`:             {"identity", ""},
	} {
		e := parsed(t, `"request":{`+request+`}`)
		for want, paths := range map[bool]string{true: c.matches, false: c.others} {
			for typed := range strings.FieldsSeq(paths) {
				if newMatcher(Query{Paths: []string{typed}, Operations: []string{"delete"}}).matches(e) != want {
					t.Errorf("%s deletes %s: want %t", request, typed, want)
				}
			}
		}
	}
}

func TestMisusedTokenOfANodeIsNoRoutine(t *testing.T) {
	const agent = `"auth":{"policies":["strongroom-agent"]},`
	for members, want := range map[string]bool{
		agent + `"request":{"remote_address":"127.0.0.1"}`:                                                true,
		agent + `"request":{"remote_address":"::1","path":"sys/namespaces/"},"error":"permission denied"`: true,
		`"request":{"remote_address":"127.0.0.1","path":"sys/storage/raft/bootstrap/challenge"}`:          true,

		agent + `"request":{"remote_address":"192.0.2.7"}`:                                        false,
		agent + `"request":{"remote_address":"127.0.0.1"},"error":"permission denied"`:            false,
		`"auth":{"policies":["strongroom-agent","other"]},"request":{"remote_address":"::1"}`:     false,
		`"auth":{"display_name":"cert-strongroom-node"},"request":{"remote_address":"127.0.0.1"}`: false,
	} {
		if parsed(t, members).isRoutine() != want {
			t.Errorf("%s: want %t", members, want)
		}
	}
}

func TestParseTime(t *testing.T) {
	now := noon.In(time.FixedZone("", 13*3600))
	for text, want := range map[string]string{
		"yesterday":                    "01-30 00:00:00 to 01-31 00:00:00",
		"Today":                        "01-31 00:00:00 to 02-01 00:00:00",
		"yesterday +01:00":             "01-29 23:00:00 to 01-30 23:00:00",
		"yesterday +13:00":             "01-30 11:00:00 to 01-31 11:00:00",
		"today 00:30 +13":              "01-31 11:30:00",
		"today -13:00":                 "01-30 13:00:00 to 01-31 13:00:00",
		"yesterday 14:30":              "01-30 14:30:00",
		"2027-01-04":                   "01-04 00:00:00 to 01-05 00:00:00",
		"2027-01-04 14:30":             "01-04 14:30:00",
		"2027-01-04 14:30:05 UTC":      "01-04 14:30:05",
		"2027-01-04T14:30:05.25Z":      "01-04 14:30:05",
		"2027-01-04T14:30+01:00":       "01-04 13:30:00",
		"2027-01-04 14:30:05 -0500":    "01-04 19:30:05",
		"now":                          "01-31 12:00:00",
		"-90m":                         "01-31 10:30:00",
		"1d12h ago":                    "01-30 00:00:00",
		"2w":                           "01-17 12:00:00",
		"":                             "",
		"7":                            "",
		"3M":                           "",
		"1d-5h":                        "",
		"2027-02-30":                   "",
		"01/04/2027":                   "",
		"2027-01-04 14:30 CET":         "",
		"9999w9999999999999999999999h": "",
	} {
		const form = "01-02 15:04:05"
		begin, end, err := ParseTime(text, now)
		got := begin.Format(form)
		if !end.Equal(begin) {
			got += " to " + end.Format(form)
		}
		if err != nil {
			got = ""
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
