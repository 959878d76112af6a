package twoyears

import (
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// requireUpToSendChangedCredentials follows docs/operate/machines.md#change-a-credential.
func (s *story) requireUpToSendChangedCredentials(m *model) {
	const name, file = "strongroom.metrics.bcrypt", "prod/keys/metrics.age"
	admin := s.onDuty.computer
	store := func(value string) {
		recipient := strings.TrimSpace(admin.read("prod/keys/directory.pub"))
		admin.write(file, string(must.Get(keyfile.Encrypt([]byte(value), recipient))))
	}
	requireOnNodes := func(want string) {
		s.t.Helper()
		for _, n := range m.machines {
			if got := string(n.files[name]); got != want {
				s.t.Errorf("%s has the value %q, want %q", n.Address, got, want)
			}
		}
	}
	store("first")
	admin.edit(`(?m)^credentials = \[`, `$0 "`+name+`=keys/metrics.age",`)
	s.settle()
	requireOnNodes("first")
	earlierFile, earlierRecord := admin.read(file), admin.read("prod/up.state")

	store("second")
	if r := s.run(admin, "imagebuild status prod"); !strings.Contains(r.stdout, name+" has not been sent") {
		s.t.Errorf("status says:\n%s", r.stdout)
	}
	if r := s.run(admin, "imagebuild up prod --dry-run"); !strings.Contains(r.stdout+r.stderr, "can read the new value of "+name) {
		s.t.Errorf("the plan does not name the secret that unencrypted disks will store: %+v", r)
	}
	s.settle()
	requireOnNodes("second")

	presentFile, presentRecord := admin.read(file), admin.read("prod/up.state")
	admin.write(file, earlierFile)
	admin.write("prod/up.state", earlierRecord)
	if r := s.run(admin, up); !strings.Contains(r.failure(), "is outdated") {
		s.t.Errorf("in a copy with the earlier value, up ends with %+v", r)
	}
	admin.write(file, presentFile)
	admin.write("prod/up.state", presentRecord)

	admin.write("third.txt", "third")
	s.expect(admin, "imagebuild node reload prod --all --credential "+name+"=third.txt", 0, "")
	s.settingIsEdited()
	s.settle()
	requireOnNodes("third")
}

func (s *story) requireUpToKeepARevocation(m *model) {
	const serial = "5eed"
	n := m.machines[len(m.machines)-1]
	byHand := regexp.MustCompile(`(?s)operator \{\s*(clients[^\]]*\])`).ReplaceAll(n.files[seed.Config], []byte("operator {\n$1\nrevoked = [\""+serial+"\"]\n"))
	must.Get(n.reload(messages.ReloadParameters{Content: byHand}))

	if r := s.run(s.onDuty.computer, up); !strings.Contains(r.stderr+r.stdout, "Keep the certificate "+serial+" revoked") {
		s.t.Errorf("the plan does not name the revocation: %+v", r)
	}
	for _, n := range m.machines {
		if !slices.Contains(n.config.Operator.Revoked, serial) {
			s.t.Errorf("%s admits the certificate", n.Address)
		}
	}
	s.settle()
}
