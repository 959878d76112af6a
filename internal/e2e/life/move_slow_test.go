//go:build slow

package life

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func TestExistingClusterMovesIntoADirectory(t *testing.T) {
	var m move
	tell(t, []chapter{
		{"the old server", m.startOldServer},
		{"the directory", m.describe},
		{"the nodes join", m.join},
		{"the old server leaves", m.finish},
	})
}

const oldHost = world.Subnet + "5"

// move begins with one server that was set up by hand, with a Shamir seal and a CA whose key alice does not have.
type move struct {
	root string // the variables of the root token, as a line of a shell
	page *docstest.Guide
}

func (m *move) startOldServer(s *story) {
	audit := servertest.Product().Audit
	run("", "sh", "-c", "ip address add "+oldHost+"/32 dev switch && mount -t tmpfs none /var/log && mkdir "+audit)
	ca := certtest.NewCA(s.t, certtest.Today())
	// The containers run an image with the default lease times, whatever the template says.
	config := servertest.Config{NodeID: "old", API: oldHost + ":8200", Cluster: oldHost + ":8201", CA: ca.PEM,
		Storage: "performance_multiplier = 1", Extra: "default_lease_ttl = \"1h\"\nmax_lease_ttl = \"24h\"\n"}
	config.Cert, config.Key = ca.Issue(certtest.Today(), oldHost)
	old := servertest.Start(s.t, s.server, &config)
	write(s.bob.path("share"), []byte(old.Activate(s.t)))
	write(s.alice.path("ca.pem"), ca.PEM)
	write(s.alice.path("stop-server.sh"), fmt.Appendf(nil, "#!/bin/sh\nkill %d\n", old.Pid))
	m.root = fmt.Sprintf("export VAULT_ADDR=%s VAULT_CACERT=ca.pem VAULT_TOKEN=%s\n", config.URL(), old.Token)
	s.alice.runs(m.root + "chmod +x stop-server.sh && vault secrets enable -path=secret kv-v2 && " +
		"vault audit enable file file_path=" + audit + "/audit.log")
}

func (m *move) describe(s *story) {
	m.page = docstest.Follow(s.t, "docs/existing/move.md")
	// The only blocker is the roles, which the advice of init creates.
	s.alice.runs(m.root + "imagebuild adopt --cluster --output move --set firewall.egress= --set firewall.cluster_peers=" + world.Hub +
		" --set firewall.api_clients=" + world.Hub + " --set firewall.monitoring=" + world.Hub + "; test $? = 1")
	write(s.alice.path("bmc-password"), []byte(bmcPassword))
	s.alice.collectsKeys(s.alice, s.bob, s.carol)
	flags := " --node-address " + s.address(0) + "/24 --admin alice --admin bob --bmc-username admin --bmc-password-file bmc-password" +
		" --server-binary " + s.server + " " + s.answers()
	for range 3 {
		delivered := s.deliver()
		s.machines = append(s.machines, delivered)
		flags += fmt.Sprintf(" --machine %s@%s=%s", delivered.mac, delivered.bmc, delivered.fingerprint)
	}
	m.page.Step("imagebuild init").RunWith(func(line string) {
		advice := s.alice.runs(strings.TrimSpace(line) + flags)
		s.alice.runs(m.root + advised(advice, "imagebuild roles install") + " --yes")
	})
	s.alice.runs(m.root + "vault kv put secret/first password=example")
	s.adapt(s.alice)
}

// advised returns the command line in an output that begins with some words.
func advised(output, start string) string { return regexp.MustCompile(start + ".*").FindString(output) }

func (m *move) join(s *story) {
	m.page.Step("imagebuild up").RunWith(func(line string) {
		s.alice.gets(waitsForPeople, strings.TrimSpace(line)+" --yes", "unseal prod --share -")
	})
	s.alice.sharesWith(s.bob)
	m.page.Step("imagebuild unseal").RunWith(func(line string) { s.bob.runs(strings.TrimSpace(line) + " --yes < share") })
}

func (m *move) finish(s *story) {
	s.alice.gets(waitsForPeople, up, "must remove the old servers", "rollout prod --adopt --size 3 --api-port 8200 --add false -- ./stop-server.sh")
	s.bob.runs(unseal)
	shell := s.alice.logsIn()
	s.startWriter(shell)
	m.page.Step("rollout prod").RunWith(func(line string) { s.alice.runs(strings.Replace(line, "rollout", "rollout --yes", 1)) })
	s.alice.edits(inventory, `leader \{\s*address = "https://`+oldHost+`:8200"\s*\}`, "")
	s.completes(s.alice)
	if !strings.Contains(s.alice.runs("ls prod/backups"), ".age") {
		s.t.Error("the moved cluster has no backup")
	}
}
