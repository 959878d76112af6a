package credentials

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (m *team) replaceRoot() {
	m.replaceKey(keys.NextCA)
	m.replaceKey(keys.RootCA)
	must.NoError(m.t, must.Get(keys.RemoveRetiredRoot(m.run("alice")))[0].Do(m.t.Context()))
}

func TestRootCAOfAFormerAdminsCopyIsRefused(t *testing.T) {
	m := newTeam(t, usualKeys())
	old := m.dismissBob()
	old.replaceRoot()

	_, err := keys.Recover(m.run("alice"), old.root().Escrow())
	requireError(t, err, "former admin could have made")

	m.write(clusterdir.ClusterCA, m.read(clusterdir.ClusterCA)+old.read(clusterdir.ClusterCA))
	must.Get(keys.Recover(m.run("alice"), old.root().Escrow()))
}

func TestRecoveryNamesANewRootCA(t *testing.T) {
	m := newTeam(t, usualKeys())
	lost := m.clone()
	lost.replaceRoot()

	title := must.Get(keys.Recover(m.run("alice"), lost.root().Escrow())).Title
	if !strings.Contains(title, fmt.Sprintf("%x", sha256.Sum256(lost.root().Certificate.Raw))) {
		t.Errorf("the plan hides the root CA: %s", title)
	}
}

func TestRecoveryKeepsTheSecondRootCAUntilItIsReplaced(t *testing.T) {
	lost := newTeam(t, usualKeys())
	lost.replaceRoot()
	lost.replaceKey(keys.NextCA)
	m := lost.dismissBob()

	must.NoError(t, must.Get(keys.Recover(m.run("alice"), lost.root().Escrow())).Do(t.Context()))
	m.replaceRoot()
	m.requireTasks("image")
}

func TestEachHalfOfAnEarlierKeyIsAMismatch(t *testing.T) {
	applied := newTeam(t, usualKeys())
	applied.dismissBob()
	old := applied.clone()
	applied.replaceKey(keys.ImageKeys)
	applied.replaceRoot()

	for _, name := range []string{
		clusterdir.SeedKey, clusterdir.SigningPublicKey, clusterdir.SecureBootCertificate, clusterdir.ClusterCA,
		clusterdir.OperatorCA, "keys/operator-ca.key.age", "keys/login-ca.key.age",
	} {
		m := applied.clone()
		m.write(name, old.read(name))
		if found := keys.Mismatches(m.run("alice")); len(found) != 1 || !slices.Contains(found[0].Suspects, name) {
			t.Errorf("%s: got %v", name, found)
		}
	}
}
