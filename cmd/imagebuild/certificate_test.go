package main

import (
	"bytes"
	"crypto/tls"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// withCAs changes to a directory in which "ca" and "other" each contain both kinds of CA.
func withCAs(t *testing.T) (succeeds func(line, want string)) {
	t.Chdir(t.TempDir())
	t.Setenv(nodeclient.ContextVariable, "")
	t.Setenv(nodeclient.FileVariable, "contexts.yaml")
	succeeds = func(line, want string) {
		t.Helper()
		if code, out, stderr := cli(strings.Fields(line)...); code != exitOK || !strings.Contains(out, want) {
			t.Fatalf("%s: exit status %d, want %q:\n%s%s", line, code, want, out, stderr)
		}
	}
	for _, dir := range []string{"ca", "other"} {
		succeeds("certificate create-ca --nodes vault.test --nodes 127.0.0.1 "+dir, "Created")
		succeeds("certificate create-operator-ca "+dir, "Created")
	}
	return succeeds
}

func TestCreateCACompletesAnInterruptedRun(t *testing.T) {
	succeeds := withCAs(t)
	before := must.Get(os.ReadFile("ca/ca.pem"))
	for _, file := range []string{"ca/ca.pem", "ca/node-names.txt"} {
		must.NoError(t, os.Remove(file))
		succeeds("certificate create-ca ca --nodes vault.test", "Kept")
	}
	if !bytes.Equal(must.Get(os.ReadFile("ca/ca.pem")), before) {
		t.Error("the CA has changed")
	}
}

func TestRootIsConstrainedOnlyIfItsLoginsAreKnown(t *testing.T) {
	succeeds := withCAs(t)
	succeeds("certificate issue ca --login a.any.test -o any.pem", "Wrote")
	succeeds("certificate create-ca limited --nodes vault.test --logins admins.test", "Created")
	succeeds("certificate issue limited --login a.admins.test -o a.pem", "Wrote")
	if code, _, stderr := cli(strings.Fields("certificate issue limited --login a.any.test -o b.pem")...); code == exitOK || !strings.Contains(stderr, "constrained") {
		t.Errorf("exit status %d, %q", code, stderr)
	}
	succeeds("certificate request --key limited/ca-key.pem -o ca.csr", "limited/company-ca")
}

func TestRenewalKeepsNameRoleAndLifetime(t *testing.T) {
	succeeds := withCAs(t)
	succeeds("certificate request --key bob.key -o bob.csr", "Wrote")
	for _, c := range []struct{ command, file, key, holder string }{
		{"certificate issue ca --name alice --role admin", "a.pem", "a.pem", `"alice" with the role admin`},
		{"certificate issue ca --login a.admins.test --login a.glass.test", "l.pem", "l.pem", "a.admins.test, a.glass.test"},
		{"certificate issue ca --name bob --role holder --request bob.csr", "bob.crt", "bob.key", `"bob" with the role holder`},
	} {
		succeeds(c.command+" --lifetime 12h -o "+c.file, c.holder)
		before := must.Get(tls.LoadX509KeyPair(c.file, c.key)).Leaf
		succeeds("certificate issue ca -o "+c.file, c.holder)
		after := must.Get(tls.LoadX509KeyPair(c.file, c.key)).Leaf
		if after.Equal(before) || after.NotAfter.Sub(after.NotBefore) != before.NotAfter.Sub(before.NotBefore) {
			t.Errorf("%s was valid until %s, and is valid until %s", c.file, before.NotAfter, after.NotAfter)
		}
		if sameKey := nodekey.Fingerprint(before) == nodekey.Fingerprint(after); sameKey != (c.key != c.file) {
			t.Errorf("%s has kept its key: %v", c.file, sameKey)
		}
	}
}

func TestIssueForAnotherTime(t *testing.T) {
	succeeds := withCAs(t)
	succeeds("certificate create-operator-ca ca", "Kept")
	const issue = "certificate issue ca --name alice --role admin --from 2001-01-01T00:00:00Z -o a.pem"
	succeeds(issue, "valid until 2001-01-31T00:00:00Z")
	succeeds(issue+" --force", "valid until 2001-01-31T00:00:00Z")
	if code, _, stderr := cli(strings.Fields(issue)...); code != exitFailure || !strings.Contains(stderr, "exists already") {
		t.Errorf("--from must not renew a file: exit status %d, %q", code, stderr)
	}
}

func TestMistakesWithCertificatesChangeNoFile(t *testing.T) {
	succeeds := withCAs(t)
	succeeds("certificate issue ca --name alice --role reader -o a.pem", "Wrote")
	succeeds("certificate request --key bob.key -o bob.csr", "Wrote")
	must.NoError(t, os.WriteFile("contexts.yaml", []byte("current: a\ncontexts: {a: {certificate: a.pem}}"), 0o600))
	files := func() (all string) {
		for _, path := range slices.Concat(must.Get(filepath.Glob("*.*")), must.Get(filepath.Glob("*/*"))) {
			all += path + string(must.Get(os.ReadFile(path)))
		}
		return all
	}
	before := files()
	for line, want := range map[string]string{
		"create-ca new --nodes 10.0.0.0/8":                        "at least one domain",
		"create-ca new --nodes *.vault.test":                      "neither a domain nor a network",
		"create-ca new --nodes 10.0.0.256":                        "neither a domain nor a network",
		"create-ca ca --nodes second.test":                        "exists already",
		"issue ca -o new.pem":                                     "nothing to renew",
		"issue ca -o a.pem --name alice --role admin":             "a renewal does not change",
		"issue other -o a.pem":                                    "has not issued",
		"issue ca -o a.pem --request bob.csr":                     "would be lost",
		"issue ca -o a.pem --request bob.key":                     "exactly one signing request",
		"issue ca -o a.pem --lifetime 9999d":                      "outlive",
		"issue ca -o bob.key --login bob.test":                    "contains no certificate",
		"issue ca -o ca/ca-key.pem --login bob.test":              "not the certificate of a person",
		"issue ca -o new.pem --login Alice.Vault.test":            "among the names of nodes",
		"issue ca -o new.pem --login *.test":                      "not a DNS name",
		"issue ca -o new.pem --login a.test --name a":             "different CAs",
		"issue ca -o a.pem --force":                               "require --name and --role",
		"issue ca -o ca/ca-key.pem --force --name a --role admin": "a file of the CA",
		"request --key bob.key -o bob.key":                        "exists already",
		"sign ca --trust 5f1c0d6b":                                "first 24 digits",
		"sign ca --add-name a.vault.test":                         "requires --node",
		"sign new":                                                "create-ca",
	} {
		code, _, stderr := cli(strings.Fields("certificate " + line)...)
		if code == exitOK || !strings.Contains(stderr, want) || files() != before {
			t.Errorf("%s: exit status %d, %q, want %q and unchanged files", line, code, stderr, want)
		}
	}
}

func TestDistrustReadsALoginThatContainsItsKey(t *testing.T) {
	succeeds := withCAs(t)
	succeeds("certificate issue ca --login a.admins.test -o login.pem", "Wrote")
	_, _, stderr := cli("roles", "distrust", "other/ca.pem", "--keep", "login.pem", "--keep", "missing.pem")
	if !strings.Contains(stderr, "missing.pem") {
		t.Errorf("want an error only for the second file, got %q", stderr)
	}
}
