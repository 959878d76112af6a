package credentials

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func leafOf(pair []byte) *x509.Certificate { return must.Get(tls.X509KeyPair(pair, pair)).Leaf }

// withJob adds dave to a folder.
func withJob(t *testing.T, role operator.Role) *team {
	m := newTeam(t, usualKeys())
	m.write("keys/"+string(role)+"s/dave.pub", publicKey("dave"))
	m.apply("of a " + string(role))
	return m
}

func (m *team) provisioners() ([]keys.Provisioner, error) {
	return keys.Provisioners(&clusterdir.Run{Dir: m.dir, Access: m.as("alice")})
}

func TestJobGetsALastingCertificateAndNoKey(t *testing.T) {
	for role, onNodes := range map[operator.Role]operator.Role{operator.Fetcher: operator.Fetcher, clusterdir.Provisioner: operator.Reader} {
		m := withJob(t, role)
		job := m.as("dave")
		_, err := job.ReadSecret(clusterdir.BackupKey)
		requireError(t, err, "dave is a "+string(role))
		_, err = job.Login(t.Context(), clusterdir.View{}, clusterdir.AdminLogin)
		requireError(t, err, "only an admin")
		if content := must.Get(m.decrypt("keys/"+string(role)+"s/dave.age", privateKeys()["dave"].String())); strings.Contains(content, "AGE-SECRET") {
			t.Errorf("the grant of a %s contains an age key", role)
		}

		own := leafOf(job.certificate)
		if got := operator.ClientOf(own).Role; got != onNodes || time.Until(own.NotAfter).Round(year) != 10*year {
			t.Errorf("a %s is a %s until %s, want a %s for ten years", role, got, own.NotAfter, onNodes)
		}

		m.remove("keys/" + string(role) + "s/dave.pub")
		m.apply("Remove the " + string(role) + " dave from the directory.")
		if revoked := must.Get(keys.ForNodes(m.dir)).Revoked; !slices.Equal(revoked, []string{operator.ClientOf(own).Serial}) {
			t.Errorf("node.hcl revokes %v", revoked)
		}
	}
}

func TestJobHasNoSecondRoleExceptReader(t *testing.T) {
	m := newTeam(t, usualKeys())
	m.write("keys/fetchers/ci.pub", publicKey("ci"))
	m.apply("of a fetcher")
	if revoked := must.Get(keys.ForNodes(m.dir)).Revoked; len(revoked) > 0 {
		t.Errorf("a promotion revokes %v", revoked)
	}
	for _, file := range []string{"provisioners/ci", "fetchers/bob", "provisioners/carol"} {
		_, name, _ := strings.Cut(file, "/")
		m.write("keys/"+file+".pub", publicKey(name))
		_, err := keys.Plan(&clusterdir.Run{Dir: m.dir, Access: m.as("alice")})
		requireError(t, err, "must open nothing else")
		m.remove("keys/" + file + ".pub")
	}

	asFetcher := operator.ClientOf(leafOf(m.as("ci").certificate)).Serial
	m.remove("keys/fetchers/ci.pub")
	m.apply("of a reader")
	if revoked := must.Get(keys.ForNodes(m.dir)).Revoked; !slices.Contains(revoked, asFetcher) {
		t.Errorf("a reader keeps the certificate of a fetcher: node.hcl revokes %v", revoked)
	}
}

func TestProvisionerGetsANewLoginWhenAnAdminLeaves(t *testing.T) {
	m := withJob(t, clusterdir.Provisioner)
	first := leafOf(m.as("dave").login)
	if got := must.Get(m.provisioners()); len(got) != 1 || !got[0].Certificate.Equal(first) || len(first.DNSNames) > 0 {
		t.Fatalf("got %v for the names %v", got, first.DNSNames)
	}
	m.remove("keys/admins/bob.pub")
	m.apply("Remove the admin bob", "new directory key")
	second := leafOf(m.as("dave").login)
	if got := must.Get(m.provisioners()); second.Equal(first) || !got[0].Certificate.Equal(second) {
		t.Error("the login that bob may have kept is still the present one")
	}
}

// editGrants changes keys/grants.json as another program would.
func (m *team) editGrants(change func(record map[string]any)) {
	var record map[string]any
	must.NoError(m.t, json.Unmarshal([]byte(m.read(clusterdir.GrantsFile)), &record))
	change(record)
	m.write(clusterdir.GrantsFile, string(must.Get(json.Marshal(record))))
}

func TestForeignLoginInTheRecordIsRefused(t *testing.T) {
	m := withJob(t, clusterdir.Provisioner)
	other := newTeam(t, makeKeys())
	other.write("keys/provisioners/dave.pub", publicKey("dave"))
	other.apply("of a provisioner")
	m.editGrants(func(record map[string]any) {
		record["jobs"].([]any)[0].(map[string]any)["login"] = string(other.as("dave").login)
	})
	_, err := m.provisioners()
	requireError(t, err, "has not issued")
}
