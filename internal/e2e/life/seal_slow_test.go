//go:build slow

package life

import "os"

// sealWhileHoldersWait offers enough shares, which unseal only the other servers after a power cut.
func (s *story) sealWhileHoldersWait() {
	holder := s.carol.begins(unseal + " --wait")
	holder.awaitOutput("staying until")
	s.alice.logsIn().does("vault operator seal")
	holder.awaitOutput("the server is held")
	s.alice.gets(waitsForPeople, up, "sealed the server on purpose")
	for _, m := range s.machines {
		m.cutPower()
	}
	s.alice.gets(waitsForPeople, up, "sealed the server on purpose")
	holder.signal(os.Interrupt)
	holder.awaitEnd()

	s.bob.does(unseal, "SEALED ON PURPOSE", "1 of 2")
	s.carol.does(unseal, "SEALED ON PURPOSE")
	s.completes(s.alice)
}
