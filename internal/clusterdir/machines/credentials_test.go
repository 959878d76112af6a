package machines

import (
	"testing"

	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (s *site) credentialsDue(n clusterdir.Node, inEffect []byte) []string {
	return credential.VersionsIn(s.nodeConfig(n)).Since(credential.VersionsIn(inEffect))
}

func (s *site) writeSecret(name, value string) {
	s.write(name, string(must.Get(keyfile.Encrypt([]byte(value), newKey()))))
}

func TestOnlyChangedCredentialsAreDue(t *testing.T) {
	s := newSite(t)
	s.edit(`(?m)^credentials = \[`, `$0 "strongroom.snapshot.access=keys/id.age", "strongroom.snapshot.secret=keys/secret.age",
"strongroom.seal.token=keys/token.age", "strongroom.logs.ca=keys/logs.pem",`)
	s.edit(`(?m)^machine "prod-2" \{`, `$0
credentials = ["strongroom.seal.token=keys/own.age"]`)
	for _, name := range []string{"id.age", "secret.age", "token.age", "own.age"} {
		s.writeSecret("keys/"+name, "first")
	}
	s.write("keys/logs.pem", "first")
	n := s.start()[1]
	for _, c := range []struct{ file, due string }{
		{"keys/secret.age", `^\[strongroom.snapshot.access strongroom.snapshot.secret\]$`},
		{"keys/own.age", `^\[strongroom.seal.token\]$`},
		{"keys/logs.pem", `^\[strongroom.logs.ca\]$`},
		{"keys/token.age", none},
	} {
		inEffect := []byte(secrets.Redact(string(s.nodeConfig(n)))) // as an earlier node shows it
		s.writeSecret(c.file, "second")
		expect(t, s.credentialsDue(n, inEffect), c.due)
	}
	expect(t, s.differences().Warnings(), none)
}

func TestNodeConfigRevealsNothingOfAPlainSecret(t *testing.T) {
	s := newSite(t)
	s.edit(`(?m)^credentials = \[`, `$0 "strongroom.seal.token=../token",`)
	s.write("../token", "1234")
	n := s.start()[1]
	s.write("../token", "5678")
	if !runs(n, s.nodeConfig(n)) {
		t.Error("node.hcl depends on the secret")
	}
	expect(t, s.differences().Warnings(), `token is not encrypted, so up cannot tell`)
}
