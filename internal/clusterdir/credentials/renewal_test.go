package credentials

import (
	"crypto/x509"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/carenewal"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/catest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const year = 365 * 24 * time.Hour

func (m *team) renewal(name string) keys.Renewal {
	return keys.PlanRenewal(&clusterdir.Run{Dir: m.dir, Access: m.as(name)})
}

func (m *team) rolesMayHaveExpired() bool {
	return keys.RolesMayHaveExpired(&clusterdir.Run{Dir: m.dir, Access: m.as("alice")})
}

func (m *team) endCAs(in time.Duration) {
	m.as("alice")
	catest.EndCAs(m.dir, filepath.Join(m.home, "alice.txt"), time.Now().Add(in))
}

func (m *team) firstCA(file string) *x509.Certificate {
	return must.Get(certificates.Parse([]byte(m.read(file))))[0]
}

func TestCAsAreRenewedWithTheirKeys(t *testing.T) {
	for name, c := range map[string]struct {
		left          time.Duration
		hasGeneration bool
	}{"ending": {4 * year, false}, "expired": {-year, false}, "expired with a login CA": {-year, true}} {
		t.Run(name, func(t *testing.T) {
			m := newTeam(t, usualKeys())
			if c.hasGeneration {
				m.remove("keys/admins/bob.pub")
				m.apply("Remove the admin bob", "Make a new directory key")
			}
			m.endCAs(c.left)
			root, operators := m.firstCA(clusterdir.ClusterCA), m.firstCA(clusterdir.OperatorCA)
			for _, person := range []string{"alice", "carol"} { // status works, and the contexts learn the earlier CA.
				must.Get(m.as(person).Connect(prod, clusterdir.Location{}))
			}

			renewal := m.renewal("alice")

			if len(renewal.Steps) != 1 || !renewal.IsDue || renewal.IsOverdue != (c.left < 0) || strings.Contains(renewal.Steps[0].Title, "login CA") != c.hasGeneration {
				t.Fatalf("got %+v", renewal)
			}
			must.NoError(t, renewal.Steps[0].Do(t.Context()))
			for file, old := range map[string]*x509.Certificate{clusterdir.ClusterCA: root, clusterdir.OperatorCA: operators} {
				if renewed := m.firstCA(file); !carenewal.IsSameCA(renewed, old) || time.Until(renewed.NotAfter) < 99*year {
					t.Errorf("%s contains %s until %s", file, renewed.Subject, renewed.NotAfter)
				}
			}
			if again := m.renewal("alice"); len(again.Steps) > 0 {
				t.Errorf("%v is still due", again.Steps)
			}
			if past := keys.PastRenewals(m.dir); !past.RootEnd.Equal(root.NotAfter) || m.rolesMayHaveExpired() != (c.left < 0) {
				t.Errorf("the directory records %+v", past)
			}
			must.NoError(t, must.Get(pki.OpenRoot(m.dir.Path(clusterdir.KeysDir))).CheckStored())
			for _, person := range []string{"alice", "carol"} { // Nobody has to accept a renewal.
				must.Get(m.as(person).Connect(prod, clusterdir.Location{}))
			}
		})
	}
}

func TestRenewalIsPossibleBeforeItIsDue(t *testing.T) {
	m := newTeam(t, usualKeys())
	m.endCAs(6 * year)
	if renewal := m.renewal("alice"); len(renewal.Steps) != 1 || renewal.IsDue {
		t.Errorf("got %+v", renewal)
	}
}

func TestCertificatesOfPeopleAndPrometheusAreRenewedAfterElevenYears(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newTeam(t, makeKeys())
		time.Sleep(11 * year)
		if renewal := m.renewal("alice"); len(renewal.Steps) > 0 {
			t.Errorf("got %v", renewal.Steps)
		}
		m.apply("Renew the certificate of the holder carol", "Renew the certificate of the reader ci", "Renew the certificate of Prometheus")
		if revoked := must.Get(keys.ForNodes(m.dir)).Revoked; len(revoked) > 0 {
			t.Errorf("a renewal has revoked %v", revoked)
		}
	})
}

func TestReplacementRevokesAllCertificatesOfPrometheus(t *testing.T) {
	for renewals, want := range []int{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			m := newTeam(t, makeKeys())
			time.Sleep(9*year + year/2)
			due := []string{"Renew the certificate of the holder carol", "Renew the certificate of the reader ci"}
			if renewals > 0 {
				m.apply(append(due, "Renew the certificate of Prometheus")...)
				due = nil
			}

			m.remove(clusterdir.PrometheusKey)
			m.apply(append(due, "revoke its present one")...)

			if revoked := must.Get(keys.ForNodes(m.dir)).Revoked; len(revoked) != want {
				t.Errorf("after %d renewals, the nodes refuse %v, want %d certificates", renewals, revoked, want)
			}
		})
	}
}

func TestRolesMayExpireWithACAThatWasReplacedAndNeverRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newTeam(t, makeKeys())
		m.endCAs(10 * year)
		m.dismissBob()
		if m.rolesMayHaveExpired() {
			t.Error("the roles count as expired at once")
		}
		time.Sleep(11 * year)
		if !m.rolesMayHaveExpired() {
			t.Error("the roles of a backup from before the login CA count as valid")
		}
	})
}
