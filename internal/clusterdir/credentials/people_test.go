package credentials

import (
	"crypto/tls"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyAdminsGetThePrivateKeys(t *testing.T) {
	m := newTeam(t, usualKeys())
	m.apply()
	if backup := must.Get(m.as("bob").ReadSecret(clusterdir.BackupKey)); string(backup) != must.Get(m.decrypt(clusterdir.BackupKey, m.directoryKeyOf("alice"))) {
		t.Error("age reads another key")
	}
	if slices.ContainsFunc(must.Get(m.as("bob").Environment(false)), func(v string) bool { return strings.Contains(v, "AGE-SECRET") }) {
		t.Error("a command gets the key without asking for it")
	}
	requireError(t, m.as("bob").WriteSecret("keys/admins/alice.age", nil), "not the name")
	for _, name := range []string{"carol", "ci"} {
		a := m.as(name)
		_, err := a.ReadSecret(clusterdir.BackupKey)
		requireError(t, err, "only an admin")
		_, err = a.Environment(true)
		requireError(t, err, "only an admin")
		_, err = a.Login(t.Context(), clusterdir.View{}, clusterdir.AdminLogin)
		requireError(t, err, "only an admin")
		if got := operator.ClientOf(must.Get(tls.X509KeyPair(a.certificate, a.certificate)).Leaf); got.Name != name || got.Role != a.grant.Role {
			t.Errorf("%s has the certificate of %v", name, got)
		}
	}
	_, err := m.open("dave")
	requireError(t, err, "none of the people")
}

func TestFormerAdminCannotOpenLaterSecrets(t *testing.T) {
	m := newTeam(t, usualKeys())
	kept := m.directoryKeyOf("bob")
	m.remove("keys/admins/bob.pub")
	m.write("keys/admins/dave.pub", "# dave\r\n"+publicKey("dave")+"\r\n")
	requireError(t, m.plan("bob")[2].Check(t.Context()), "nobody can remove themselves")
	must.NoError(t, m.plan("alice")[2].Check(t.Context()))
	m.apply("Give the admin dave ("+publicKey("dave"), "Remove the admin bob", "a former admin still opens")

	must.NoError(t, m.as("alice").WriteSecret("keys/later.age", []byte("new")))
	if _, err := m.decrypt("keys/later.age", kept); err == nil {
		t.Error("bob opens a later secret")
	}
	for _, name := range []string{"keys/later.age", clusterdir.SigningKey} {
		if _, err := m.decrypt(name, m.directoryKeyOf("dave")); err != nil {
			t.Errorf("dave cannot open %s: %v", name, err)
		}
	}
	_, err := m.open("bob")
	requireError(t, err, "none of the people")
}

func TestAdminCannotGiveUpTheOnlyKeyThatIsKnownToWork(t *testing.T) {
	m := newTeam(t, usualKeys())
	m.write("keys/admins/alice.pub", publicKey("dave"))
	must.NoError(t, m.plan("bob")[1].Check(t.Context()))
	m.remove("keys/admins/bob.pub")
	requireError(t, m.plan("alice")[2].Check(t.Context()), "add a second one first")
}

func TestPeopleKeepTheirSharesFolderThroughChanges(t *testing.T) {
	m := newTeam(t, usualKeys())
	bobs := m.as("bob").Context()
	m.remove("keys/admins/bob.pub")
	m.write("keys/holders/bob.pub", publicKey("bob"))
	m.apply("certificate of a holder", "new directory key", "Split")
	if _, err := os.Stat(m.dir.Path("keys/admins/bob.age")); err == nil {
		t.Error("a holder still has an admin's file")
	}
	m.remove("keys/holders/bob.pub")
	m.write("keys/holders/robert.pub", publicKey("bob"))
	m.apply("Give robert", "Remove the holder bob", "Split")
	m.write("keys/holders/robert.pub", publicKey("dave"))
	m.apply("Give robert", "Split")
	if got := m.as("dave").Context(); got != bobs {
		t.Errorf("the context %s has become %s", bobs, got)
	}
}

func TestRemovalRevokesEveryCertificate(t *testing.T) {
	m := newTeam(t, usualKeys())
	serial := func() string {
		pair := m.as("carol").certificate
		return operator.ClientOf(must.Get(tls.X509KeyPair(pair, pair)).Leaf).Serial
	}
	first := serial()
	soon := time.Now().Add(time.Hour).Format(`"expires": "` + time.RFC3339)
	m.write("keys/grants.json", regexp.MustCompile(`"expires": "[^"]*`).ReplaceAllString(m.read("keys/grants.json"), soon))
	m.apply("Renew the certificate of the holder carol", "Renew the certificate of the reader ci", "Renew the certificate of Prometheus")
	second := serial()
	m.remove("keys/holders/carol.pub")
	m.apply("stays valid until imagebuild rekey")
	settings := must.Get(keys.ForNodes(m.dir))
	if got := settings.Unrevoked(nil); len(got) != 2 || !slices.Contains(got, first) || !slices.Contains(got, second) {
		t.Errorf("node.hcl revokes %v", got)
	}
	if got := settings.Unrevoked([]string{first, "00:" + strings.ToUpper(second)}); len(got) > 0 {
		t.Errorf("%v would be listed twice", got)
	}
	m.requireTasks()
}

func TestMistakesAmongThePeopleStopOnlyThePlan(t *testing.T) {
	for want, spoil := range map[string]func(*team){
		"this is the private key": func(m *team) { m.write("keys/readers/dave.pub", privateKeys()["dave"].String()) },
		"does not belong here":    func(m *team) { m.write("keys/readers/dave.txt", publicKey("dave")) },
		"cannot be the name":      func(m *team) { m.write("keys/readers/da ve.pub", publicKey("dave")) },
		"the same public key":     func(m *team) { m.write("keys/readers/dave.pub", publicKey("bob")) },
		"two public keys":         func(m *team) { m.write("keys/holders/bob.pub", publicKey("dave")) },
		"there is no admin":       func(m *team) { must.Do(os.RemoveAll(m.dir.Path("keys/admins"))) },
	} {
		m := newTeam(t, usualKeys())
		spoil(m)
		_, err := keys.Plan(&clusterdir.Run{Dir: m.dir, Access: m.as("carol")})
		requireError(t, err, want)
	}
}

func TestRevertedDirectoryKeyIsNotUsedAgain(t *testing.T) {
	m := newTeam(t, usualKeys())
	exposed := m.read("keys/directory.pub")
	m.remove("keys/admins/bob.pub")
	must.NoError(t, m.plan("alice")[0].Do(t.Context()))
	interrupted := m.read("keys/grants.json")
	m.apply("new directory key")
	m.write("keys/grants.json", interrupted)
	m.apply("Give the admin alice", "new directory key")

	m.write("keys/directory.pub", exposed)
	_, err := keys.Plan(&clusterdir.Run{Dir: m.dir, Access: m.as("alice")})
	requireError(t, err, "a former admin may have")
}

func TestRecalledHolderKeepsACertificateUntilTheShareIsNotNeeded(t *testing.T) {
	m := newTeam(t, usualKeys())
	m.remove("keys/holders/carol.pub")
	m.apply("Remove the holder carol")
	recall := func(needed ...keys.Person) {
		for _, step := range must.Get(keys.PlanRecalls(&clusterdir.Run{Dir: m.dir, Access: m.as("alice")}, needed)) {
			must.NoError(t, step.Do(t.Context()))
		}
	}
	carol := keys.Person{Name: "carol", Role: operator.Holder, Key: publicKey("carol")}

	recall(carol)
	m.apply()
	m.remove("keys/admins/bob.pub") // New CAs renew her certificate.
	m.apply("Remove the admin bob", "a former admin still opens")
	recall(carol)
	if name, role := m.as("carol").Person(); name != "carol" || role != operator.Holder {
		t.Errorf("her key is that of the %s %s", role, name)
	}
	if must.Get(keys.Roster(m.dir)).KeyOf("carol") != "" {
		t.Error("the next rekey would give her a share")
	}

	recall()
	_, err := m.open("carol")
	requireError(t, err, "help former-holder")
}
