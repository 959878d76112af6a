//go:build slow

package life

import (
	"os"
	"strings"
)

func (s *story) reconfigure() {
	s.alice.edits(inventory, `api_clients += \[`, `api_clients = ["192.0.2.0/24", `)
	plan := s.alice.gets(hasSteps, "imagebuild up prod --dry-run", "node.hcl", `+ firewall.api_clients[] = "192.0.2.0/24"`)
	if strings.Contains(plan, "snapshot.recipients") {
		s.t.Error("the plan lists keys that have not changed")
	}
	s.alice.does(up, "applied the new node.hcl", "serves with 3 of 3 nodes")
	// bob's copy would undo the change.
	s.bob.gets(refused, up, "is outdated")
}

// upgrade follows tearRekey, after which a rekey is due.
func (s *story) upgrade() {
	before := s.alice.record().Image
	s.alice.edits(template, `parameters = \{`, "parameters = {\n    journal_size = \"256M\"")
	s.alice.sharesWith(s.bob, s.carol)

	// Without a second holder, this run cannot get past the first node.
	first := s.alice.begins(up)
	first.awaitOutput("$ packer build")
	s.alice.gets(refused, up, "another imagebuild up is running")
	s.bob.gets(refused, up, "another imagebuild up")
	first.awaitOutput("has your share")
	first.signal(os.Interrupt)
	first.requireEnd(interrupted, "run the command again")

	holder := s.carol.begins(unseal + " --wait")
	holder.awaitOutput("staying until")
	s.alice.sharesWith(s.bob)
	s.bob.runs("rm prod/backups/*.image.*")
	s.bob.does(up, "because this computer lacks it", "serves with 3 of 3 nodes")
	holder.signal(os.Interrupt)
	holder.awaitEnd()

	after := s.bob.record().Image
	s.bob.gets(hasSteps, "imagebuild status prod", "Review and commit")
	s.bob.sharesWith(s.alice, s.carol)
	status := s.bob.gets(hasSteps, "imagebuild status prod", after.Version, "yes, from the backup", "A rekey is due")
	if strings.Contains(status, before.Version) {
		s.t.Fatalf("a node still runs the image %s", before.Version)
	}
}
