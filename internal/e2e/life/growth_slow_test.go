//go:build slow

package life

import (
	"strings"
	"testing"
)

func TestMachinesComeAndGoInContainers(t *testing.T) {
	tellInContainers(t, []chapter{
		{"the directory", (*story).describe},
		{"the first start", (*story).start},
		{"a fourth machine", (*story).grow},
		{"three machines again", (*story).shrink},
		{"a dead machine", (*story).exchangeDeadMachine},
	})
}

func (s *story) grow() {
	text := s.alice.reads(inventory)
	s.machines = append(s.machines, s.deliver())
	block := withMachine(text[strings.Index(text, `machine "prod-3"`):], s.machines[2], s.machines[3])
	block = strings.NewReplacer("prod-3", "prod-4", s.address(2), s.address(3)).Replace(block)
	write(s.alice.path(inventory), []byte(text+block))
	s.alice.gets(waitsForPeople, up, "prod-4")
	s.alice.sharesWith(s.bob)
	s.bob.does(unseal)
	s.completes(s.alice)
}

func (s *story) shrink() {
	s.alice.sharesWith(s.bob)
	s.bob.edits(inventory, `(?s)machine "prod-4".*`, "")
	s.machines = s.machines[:3]
	s.bob.does(up, "Remove prod-4", "serves with 3 of 3 nodes")
	s.bob.sharesWith(s.alice)
}

func (s *story) exchangeDeadMachine() {
	s.exchange(s.alice, 1)
	s.alice.gets(waitsForPeople, up+" --replace-machine prod-2")
	s.alice.sharesWith(s.carol)
	s.carol.does(unseal)
	s.completes(s.alice)
}
