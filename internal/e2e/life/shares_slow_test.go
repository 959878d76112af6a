//go:build slow

package life

import (
	"testing"
)

func TestHoldersGetNewKeysInContainers(t *testing.T) {
	tellInContainers(t, []chapter{
		{"the directory", func(s *story) { s.describeWith(" --admin alice") }},
		{"the first start", (*story).start},
		{"two new keys", (*story).changeHoldersKeys},
		{"a power cut", (*story).losePower},
	})
}

// changeHoldersKeys has bob move his share, while carol has lost her key.
func (s *story) changeHoldersKeys() {
	for _, p := range []*person{s.bob, s.carol} {
		p.runs(`mv .ssh/id_ed25519 old-key && rm -r .ssh/id_ed25519.pub .config && ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519`)
		write(s.alice.path("prod/keys/holders/"+p.name+".pub"), p.publicKey())
	}
	s.alice.gets(refused, up, "the shares of bob, carol")
	s.alice.sharesWith(s.bob)
	s.bob.does("imagebuild shares move prod --from old-key --yes")
	s.bob.sharesWith(s.alice)
	s.alice.does(up, "A rekey is due")
	s.alice.sharesWith(s.bob, s.carol)
	s.carol.gets(refused, unseal, "imagebuild rekey start prod")

	s.alice.does("imagebuild rekey start prod --yes")
	for _, p := range []*person{s.alice, s.bob, s.carol} {
		p.does("imagebuild rekey approve prod --yes")
	}
	s.completes(s.alice)
	s.alice.sharesWith(s.bob, s.carol)
	s.alice.does("imagebuild status prod")
}
