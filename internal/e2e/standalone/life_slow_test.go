//go:build slow

package standalone

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func TestLifeOfAClusterThatNeedsNothingElse(t *testing.T) {
	s := newSite(t)
	if s == nil {
		return
	}
	s.describe()
	s.bootstrap()
	s.requireCleanBoots()
	s.renew()
	s.awaitNothingDue()
	s.renewUnattended()
	s.addNames()

	s.cutPower()
	s.restorePower()
	s.unseal(3, s.bob, s.carol)
	root := s.generateRoot()
	s.firstServer(root).Write(t, "sys/mounts/proof", map[string]string{"type": "kv"}, nil)
	s.firstServer(root).Write(t, "proof/written", map[string]string{"before": "the rekey"}, nil)
	archive := s.backUp()

	s.interruptRekey(root)
	s.replaceCarol()
	s.renew()
	s.startAfterExpiry()
	s.requireData(root)
	s.requireNoSecretInTheJournals()
	s.restore(archive)
	s.requireData(root)
}

// describe writes the nodes' files, which need no key of a node.
func (s *site) describe() {
	config := fmt.Sprintf(configFormat, "", s.alice.key) + world.IssuerBlock(balancer)
	s.write("node.hcl", config)
	s.write("first.hcl", config+fmt.Sprintf(bootstrapBlock, s.alice.key, s.bob.key, s.carol.key))
	if strings.Contains(s.alice.does("node check first.hcl"), node.CredentialKey) {
		s.t.Error("node check asks for a key")
	}
	s.alice.does("node seed first.hcl --output seed.iso --credential strongroom.tls.ca=ca/ca.pem" +
		" --credential strongroom.operator.ca=operators/operator-ca.crt")
	s.image.RenewOften()
	for _, m := range s.machines {
		m.Provide(map[string][]byte{node.CredentialConfig: []byte(config)})
	}
}

func (s *site) requireCleanBoots() {
	for i, m := range s.machines {
		if journal := m.Journal("--unit=hostcheck*"); strings.Contains(journal, "Failed with result") {
			s.t.Errorf("a unit has failed in the first boot of %s:\n%s", host(i), journal)
		}
	}
}

func (s *site) bootstrap() {
	s.machines[0].Provide(map[string][]byte{node.CredentialConfig: s.read("first.hcl")})
	s.alice.addContext("admin", 3)
	sign := s.enrol(0, 1, 2)
	for i, m := range s.machines {
		s.alice.does("node context trust " + host(i) + " " + m.AwaitRequest())
	}
	s.shows("node status", node.SignCommand)
	s.alice.does(sign)
	eventually.True(s.t, "the bootstrap has finished", world.Patience, func() bool {
		return strings.Contains(s.machines[0].Journal("--unit=hostcheck-bootstrap"), "the cluster is ready")
	})
	s.bob.addContext("holder", 1)
	s.carol.addContext("holder", 3)
	s.dave.addContext("holder", 3)
	s.alice.does("shares fetch", "Saved the share of alice", "Saved the provisioner's token")
	s.firstServer(s.alice.does("shares print provisioner")).Write(s.t, "sys/wrapping/unwrap", struct{}{}, nil)
	s.bob.does("shares fetch", "Saved the share of bob")
	s.alice.does("node status", "carol")
	s.await(2, "sealed")
	s.alice.does("unseal --yes", "1 more of bob, carol")
	s.bob.does("unseal --yes --new-nodes")
	s.await(3, "ready")
	s.carol.does("shares fetch", "Saved the share of carol")
}

// generateRoot restarts all servers twice, for which each holder is needed once.
func (s *site) generateRoot() (token string) {
	for _, p := range []*person{s.bob, s.carol} {
		waiting := proctest.Start(s.t, p.command("unseal --wait --yes"))
		waiting.AwaitOutput(s.t, "staying until")
		defer waiting.Stop(os.Interrupt)
	}
	s.alice.does("node recover generate-root --yes")
	s.await(0, "sealed")
	s.await(3, "ready")
	s.alice.does("generate-root start --for alice --yes")
	s.bob.does("generate-root approve --yes", "1 of 2")
	s.carol.does("generate-root approve --yes", "is ready")
	s.alice.does("shares fetch", "Saved the root token")
	s.alice.does("node restart --all --yes")
	s.await(0, "sealed")
	s.await(3, "ready")
	return s.alice.does("shares print root-token")
}

// backUp copies a new archive from its node.
func (s *site) backUp() (name string) {
	name = regexp.MustCompile(`prod\.[\w.]+\.snap\.age`).FindString(s.alice.does("snapshot take --all --yes"))
	s.Shell(`find $1/node-*/var -name "$2*" -exec cp {} $3 \;`, world.Directory, name, s.directory)
	return name
}

const withoutCarol = "rekey start --holder alice --holder bob --holder dave=dave.pub --login glass.pem --yes"

func (s *site) interruptRekey(root string) {
	s.alice.does(withoutCarol)
	s.alice.does("rekey approve --yes")
	s.bob.does("rekey approve --yes", "1 of 2 proofs")
	s.firstServer(root).Write(s.t, "sys/step-down", nil, nil)
	eventually.True(s.t, "the rekey has ended", world.Patience, func() bool {
		out, _ := s.dave.command("rekey status").Output()
		return strings.Contains(string(out), "The shares of the bootstrap are valid")
	})
	s.await(2, "standby")
	s.dave.cannot("shares fetch", "the nodes keep no share")
}

// replaceCarol rekeys while one member is off.
func (s *site) replaceCarol() {
	absent := s.machines[0]
	if s.firstServer("").Health(s.t, "") == http.StatusOK {
		absent = s.machines[1]
	}
	absent.Kill()
	s.alice.does(withoutCarol)
	s.alice.does("rekey approve --yes")
	s.bob.does("rekey approve --yes")
	s.dave.does("rekey approve --yes", "only the new shares are valid", "took a backup that the old shares open",
		"took a backup that the new shares open", "will need the old shares once more")
	absent.Start()
	s.await(1, "sealed")
	s.alice.does("shares fetch", "Saved the share of alice")
	s.dave.cannot("unseal --yes", "requires the older shares")
	s.unseal(1, s.alice, s.bob)
	// A member is ready some seconds before the active node sends it what it has missed.
	data := raftdata.Directory{Path: absent.Path(servertest.Product().Data)}
	eventually.True(s.t, "the member has caught up with the rekey", time.Minute, func() bool {
		state, err := data.Do(raftdata.Request{Step: raftdata.ReadKeys})
		return err == nil && state.Keys.Rekey != ""
	})
}

func (s *site) startAfterExpiry() {
	s.cutPower()
	for _, m := range s.machines {
		m.ExpireCertificate(s.root)
	}
	s.restorePower()
	s.await(3, "sealed")
	starts := s.starts()
	s.alice.does("node status", "expired")
	s.shows("node status", "do not pass: tls-certificate-valid")
	s.alice.cannot("certificate renew --all --yes", node.SignCommand)
	s.alice.does("certificate sign ca --yes")
	s.carol.cannot("unseal --yes", "3 of 3 nodes failed", "a rekey has replaced it")
	s.unseal(3, s.bob, s.dave)
	s.requireStarts(starts)
}

// restore follows the manual, on new machines.
func (s *site) restore(archive string) {
	for _, m := range s.machines {
		m.Erase(512)
		m.Provide(map[string][]byte{node.CredentialConfig: s.read("node.hcl")})
	}
	s.alice.does(s.enrol(0))
	s.await(1, "uninitialized")
	temporary := s.firstServer("")
	temporary.Activate(s.t)
	first := " --yes --node " + host(0)
	s.alice.environment = append(s.alice.environment, "VAULT_ADDR=https://"+host(0)+":8200", "VAULT_CACERT=ca/ca.pem", "VAULT_TOKEN="+temporary.Token)
	s.alice.does("snapshot restore --yes --identity alice/key.txt "+archive, "sealed itself")
	s.alice.does("node restart" + first)
	s.dave.cannot("unseal"+first, "requires the older shares")
	s.bob.does("unseal"+first, "1 more of alice, carol")
	s.carol.does("unseal"+first, "unsealed")
	s.alice.does(s.enrol(1, 2))
	s.unseal(2, s.alice, s.carol)
	s.alice.does("certificate renew --all --yes")
}

func (s *site) requireData(token string) {
	eventually.Succeeds(s.t, "the secret can be read", world.Patience, func() error {
		return s.firstServer(token).Try(http.MethodGet, "proof/written", nil, nil)
	})
}

func (s *site) requireNoSecretInTheJournals() {
	for i, m := range s.machines {
		if strings.Contains(m.Journal(), "PRIVATE KEY") {
			s.t.Errorf("the journal of %s contains a key", host(i))
		}
	}
	files := must.Get(filepath.Glob(s.directory + "/bob/.config/strongroom/shares/prod/unseal-bob-*.json"))
	if len(files) != 3 {
		s.t.Fatalf("bob has %v, want the shares of the bootstrap and of two rekeys", files)
	}
	for _, file := range files {
		share := s.bob.does("shares print " + must.Get(keyshares.ReadEnvelope(file)).ID())
		for _, form := range []string{share, base64.StdEncoding.EncodeToString([]byte(share))} {
			for _, m := range s.machines {
				inFiles, _ := exec.Command("grep", "-rlF", "-D", "skip", "--", form, m.Path("var")).Output()
				if len(inFiles) > 0 || strings.Contains(m.Journal(), form) {
					s.t.Errorf("a share is in the journal, or in these files: %s", inFiles)
				}
			}
		}
	}
}
