//go:build slow

package life

import (
	"fmt"
	"strings"
)

// addMachine copies the last block of the inventory for a new machine.
func (s *story) addMachine() {
	next := len(s.machines)
	lastName := fmt.Sprint("prod-", next)
	text := s.alice.reads(inventory)
	s.machines = append(s.machines, s.deliver())
	block := withMachine(text[strings.Index(text, `machine "`+lastName):], s.machines[next-1], s.machines[next])
	block = strings.NewReplacer(lastName, fmt.Sprint("prod-", next+1), s.address(next-1), s.address(next)).Replace(block)
	write(s.alice.path(inventory), []byte(text+block))
}

func (s *story) addAndRemoveMachine() {
	s.addMachine()
	s.alice.gets(waitsForPeople, up, "prod-4")
	s.alice.sharesWith(s.bob)
	s.bob.does(unseal)
	s.completes(s.alice)

	s.alice.sharesWith(s.bob)
	s.bob.edits(inventory, `(?s)machine "prod-4".*`, "")
	s.machines = s.machines[:3]
	s.bob.does(up, "Remove prod-4", "serves with 3 of 3 nodes")
	s.bob.sharesWith(s.alice)
}

func (s *story) exchangeDeadMachine() {
	s.exchange(s.alice, 1)
	s.alice.gets(waitsForPeople, up+" --replace-machine prod-2", "whether it keeps KEY SHARES")
	s.alice.sharesWith(s.carol)
	s.carol.does(unseal)
	s.completes(s.alice)
}

// replaceInARow begins with the node that has taken the backups so far.
func (s *story) replaceInARow() {
	s.alice.gets(waitsForPeople, up+" --replace-machine prod-1", "Take a backup before the change", "Copied and verified")
	s.alice.gets(waitsForPeople, up+" --replace-machine prod-3", "must unseal prod-1.", "serves with 2 of 3 nodes",
		"imagebuild up prod --replace-machine prod-3")
	s.alice.sharesWith(s.bob)
	s.bob.does(unseal)
	s.completes(s.alice)
}
