//go:build slow

package clusters

import (
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// The test follows the page with its commands and its node.hcl, from the start of a cluster to its restore.
func TestFirstVaultNeedsNoKeyForItsNodes(t *testing.T) {
	programs := world.Build(t, "hostcheck", "imagebuild")
	if !world.Enter(t) {
		return
	}
	c := newCluster(t, programs, "8200")
	team := &team{cluster: c, page: docstest.Follow(t, clusterPage), alice: c.newReader(programs), bob: c.newReader(programs)}
	team.start()
	team.unwrapProvisionersToken()
	team.useRootToken()
	team.restore()
}

// team is the two key holders of the page. alice is the admin and the provisioner, and can read the backups.
type team struct {
	*cluster
	page       *docstest.Guide
	alice, bob reader
}

// boot starts a node with the page's node.hcl and further blocks, and returns the digits of its key.
func (m *team) boot(n int, more string) string {
	config := strings.Replace(m.page.File("cluster_peers"), hostName(1), hostName(n), 2) + m.page.File(`issuer "cluster"`)
	m.nodes[n].Provide(map[string][]byte{
		node.CredentialConfig:     []byte(m.alice.Replaced(config+more) + world.SealBlock),
		node.CredentialCA:         m.ca,
		node.CredentialOperatorCA: m.alice.read("operators/operator-ca.crt"),
	})
	m.nodes[n].Start()
	key := strings.TrimPrefix(m.nodes[n].AwaitRequest(), "sha256:")[:24]
	m.awaitOperatorAPI(hostName(n))
	return key
}

func (m *team) start() {
	examples := regexp.MustCompile(`age1\w+`).FindAllString(m.page.File(`share "bob"`), 2)
	for i, holder := range []reader{m.alice, m.bob} {
		holder.Do("age-keygen -o key.txt; age-keygen -y key.txt >me.pub; export STRONGROOM_IDENTITY=key.txt")
		m.alice.Replace(examples[i], strings.TrimSpace(string(holder.read("me.pub"))))
	}
	m.alice.Run(m.page.Step("create-ca"))
	m.alice.Run(m.page.Step("certificate issue"))
	m.ca = m.alice.read("ca/ca.pem")
	m.scraper = append(m.scraper, m.alice.keyPair("alice.pem"))
	m.alice.Replace("KEY-1", m.boot(1, m.page.File(`share "bob"`)), "KEY-2", m.boot(2, ""), "KEY-3", m.boot(3, ""))
	m.alice.Run(m.page.Step("context add"))
	m.alice.Run(m.page.Step("--trust"))
	for n := range m.nodes {
		m.expectReady(n, clusterName)
	}

	m.alice.Do("imagebuild certificate issue operators --name bob --role holder --output " + m.bob.home + "/bob.pem")
	m.bob.Write("ca.pem", string(m.ca))
	m.bob.Do("imagebuild node context add prod --cluster-ca ca.pem --certificate bob.pem --node " + hostName(1))
	m.alice.Do("imagebuild shares fetch")
	m.bob.Do("imagebuild shares fetch")
	m.alice.Run(m.page.Step("certificate renew"))
	for n, machine := range m.nodes {
		if issuer := machine.Certificate()[0].Issuer.CommonName; issuer != "Strongroom node CA" {
			m.t.Errorf("node %d has a certificate of %s", n, issuer)
		}
		m.expect(n, clusterName, "/report", `"stage": ?"member",\s*"verdict": ?"pass"`)
	}
	m.requireText(m.alice.Do("imagebuild certificate sign ca"), "There is nothing to sign.")
}

func (m *team) unwrapProvisionersToken() {
	m.requireText(m.alice.Run(m.page.Step("vault unwrap")), "strongroom-provisioner")
}

// useRootToken takes the first and the last step of a change of the CA. TestClusterThatWasStartedByHand takes those in
// between.
func (m *team) useRootToken() {
	m.alice.Run(m.page.Step("generate-root start"))
	m.alice.Run(m.page.Step("generate-root approve"))
	m.bob.Run(m.page.Step("generate-root approve"))
	m.alice.Run(m.page.Step("print root-token"))
	m.requireText(m.alice.Do("vault token lookup"), "[root]")
	m.alice.Run(m.page.Step("roles install"))
	m.alice.Do("vault secrets enable kv; vault write kv/proof before=the-backup")

	m.alice.Do("root=$VAULT_TOKEN; cp ca/ca.pem new-ca.pem; cp alice-login.pem me.pem")
	m.alice.Run(m.page.Step("revoke -self"))
	m.requireText(m.alice.Do("vault token lookup"), "strongroom-admin")
	m.alice.Do("if VAULT_TOKEN=$root vault token lookup; then false; fi")
}

func (m *team) restore() {
	m.alice.Do("imagebuild snapshot take --all; imagebuild snapshot fetch backups --newest")
	for _, machine := range m.nodes {
		machine.Kill()
	}
	m.nodes[1].Erase(512)
	m.alice.Do("imagebuild certificate sign ca --node " + hostName(1) + " --trust " + m.boot(1, ""))
	m.alice.Do(`for try in $(seq 180); do vault read sys/seal-status && break; sleep 1; done`)
	root := m.alice.Do("vault operator init -recovery-shares=1 -recovery-threshold=1 -format=json | jq -j .root_token")
	m.alice.Do("for try in $(seq 180); do VAULT_TOKEN=" + root + " vault secrets list && break; sleep 1; done")
	m.alice.Replace("ROOT-TOKEN", root, "BACKUP", "backups/*.snap.age", "NODE", hostName(1))
	m.alice.Run(m.page.Step("snapshot restore"))
	m.expectReady(1, clusterName)
	m.requireText(m.alice.Do("vault secrets list"), "kv/")
}
