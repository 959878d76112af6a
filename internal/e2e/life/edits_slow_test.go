//go:build slow

package life

import (
	"testing"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func TestEditsOfTheDirectoryTakeEffectInContainers(t *testing.T) {
	tellInContainers(t, []chapter{
		{"one machine, and a store that cannot be used", (*story).startWithWrongStore},
		{"the first start", (*story).startWithoutStore},
		{"a change that fails", (*story).discardFailedChange},
		{"three machines, and a new founder", (*story).growAndReplaceFounder},
	})
}

// startWithWrongStore also gives bob's place to dave after init.
func (s *story) startWithWrongStore() {
	s.manual.flags = append(s.manual.flags, "--nodes", "--admin", "--timeout", "--backup-store", "--backup-access-key", "--backup-secret-key-file")
	store := world.Subnet + "1:9000" // Nothing listens there.
	s.describeWith(" --nodes 1 --admin alice --admin carol --backup-store https://" + store + "/backup" +
		" --backup-access-key id --backup-secret-key-file bmc-password")
	s.alice.runs("rm prod/keys/holders/bob.pub && cp dave.pub prod/keys/holders")
	s.alice.gets(refused, up+" --timeout 60s", "Backups may fail", "hostcheck-bootstrap", store)
	s.alice.gets(waitsForPeople, "imagebuild status prod", "hostcheck-bootstrap", store)
}

func (s *story) startWithoutStore() {
	s.alice.edits(inventory, `(?s)sink "s3" \{.*?\}`, `sink "file" {}`)
	s.alice.gets(waitsForPeople, up, "Store nothing in the cluster")
	s.alice.sharesWith(s.carol, s.dave)
	s.carol.does(unseal, "Saved the share of carol")
	s.dave.does(unseal, "Saved the share of dave")
	s.completes(s.alice)
	s.alice.sharesWith(s.carol)
	s.alice.does("imagebuild status prod")
	s.alice.logsIn().does("vault secrets enable -path=secret kv-v2")
}

func (s *story) discardFailedChange() {
	s.alice.edits(inventory, `operator \{ clients = .*`, `operator { clients = ["192.0.2.1"] }`)
	s.alice.gets(refused, up, "has failed")
	s.alice.git("checkout", ".")

	recipient := must.Get(agekey.Generate()).Recipient().String()
	s.carol.edits(inventory, `recipients += \[`, `recipients = ["`+recipient+`"`)
	s.carol.gets(hasSteps, "imagebuild up prod --dry-run", recipient)
	s.carol.does(up, "applied the new node.hcl")
	s.carol.sharesWith(s.alice)
}

// growAndReplaceFounder needs a join block that names the later machines.
func (s *story) growAndReplaceFounder() {
	s.addMachine()
	s.addMachine()
	s.alice.gets(waitsForPeople, up, "must unseal prod-2, prod-3")
	s.alice.sharesWith(s.dave)
	s.dave.does(unseal)
	s.completes(s.alice)
	shell := s.alice.logsIn()
	shell.does("vault kv put secret/first password=example")
	s.writer = s.startWriter(shell)
	s.replace()
}
