package twoyears

import (
	"strings"

	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// requireUpToDeliverTheClientsCertificate follows docs/operate/network.md#add-or-restrict-a-listener.
func (s *story) requireUpToDeliverTheClientsCertificate(m *model) {
	admin := s.onDuty.computer
	company := certtest.NewCA(s.t, certtest.Today())
	admin.write("prod/keys/clients-root.pem", string(company.PEM))
	admin.edit(`(?m)^credentials = \[`, `$0 "strongroom.listener.ca=keys/clients-root.pem",
"strongroom.listener.crt=keys/clients.crt", "strongroom.listener.key=keys/clients.key.age",`)
	admin.edit(`(?m)^node \{`, `$0
client_listener {
names = ["vault.example.net"]
ca    = "credential:strongroom.listener.ca"
cert  = "credential:strongroom.listener.crt"
key   = "credential:strongroom.listener.key"
}`)
	for _, name := range []string{"vault.example.net", "other.example.net", "vault.example.net"} {
		cert, key := company.Issue(certtest.Today(), name)
		admin.write("prod/keys/clients.crt", string(cert))
		recipient := strings.TrimSpace(admin.read("prod/keys/directory.pub"))
		admin.write("prod/keys/clients.key.age", string(must.Get(keyfile.Encrypt(key, recipient))))
		r := s.run(admin, up)

		isRight := name == "vault.example.net"
		wasRefused := strings.Contains(r.failure(), "so it was not begun")
		if wasRefused == isRight {
			s.t.Errorf("with a certificate for %s, up ends with %+v", name, r)
		}
		for _, n := range m.machines {
			if hasKey := string(n.files["strongroom.listener.key"]) == string(key); hasKey != isRight {
				s.t.Errorf("%s has the key for %s: %t", n.Address, name, hasKey)
			}
		}
	}
}
