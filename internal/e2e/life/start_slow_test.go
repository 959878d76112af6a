//go:build slow

package life

import "github.com/strongroom/strongroom/internal/testkit/world"

func (s *story) startWithWrongStore() {
	store := world.Subnet + "1:9000" // Nothing listens there.
	s.describeWith(" --nodes 1 --backup-store https://" + store + "/backup" +
		" --backup-access-key id --backup-secret-key-file bmc-password")
	s.alice.gets(refused, up+" --timeout 60s", "Backups may fail", "hostcheck-bootstrap", store)
	s.alice.gets(waitsForPeople, "imagebuild status prod", "hostcheck-bootstrap", store)
}

func (s *story) startWithoutStore() {
	s.alice.edits(inventory, `(?s)sink "s3" \{.*?\}`, `sink "file" {}`)
	s.alice.gets(waitsForPeople, up, "Store nothing in the cluster")
	s.alice.sharesWith(s.bob, s.carol)
	s.bob.does(unseal, "Saved the share of bob")
	s.carol.does(unseal, "Saved the share of carol")
	s.completes(s.alice)
	s.alice.sharesWith()
	s.alice.does("imagebuild status prod")
	s.alice.logsIn().does("vault secrets enable -path=secret kv-v2")
}

// grow needs a join block that names the later machines.
func (s *story) grow() {
	s.addMachine()
	s.addMachine()
	s.alice.gets(waitsForPeople, up, "must unseal prod-2, prod-3")
	s.alice.sharesWith(s.bob, s.carol)
	s.bob.does(unseal)
	s.completes(s.alice)
	shell := s.alice.logsIn()
	shell.does("vault kv put secret/first password=example")
	s.startWriter(shell)
}
