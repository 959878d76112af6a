//go:build slow

package standalone

import (
	"strings"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func (s *site) awaitNothingDue() {
	s.shows("node status --format json", `"tls.cert/issuer-1"`)
	s.alice.does("node status --expiry")
	if out := s.alice.does("node status"); strings.Contains(out, "Expiry:") {
		s.t.Errorf("a healthy cluster asks for attention:\n%s", out)
	}
}

func (s *site) renewUnattended() {
	before := s.presented()
	starts := s.starts()
	for _, m := range s.machines {
		m.AgeCertificate(s.root)
	}
	eventually.Succeeds(s.t, "the timers have renewed the certificates", world.Patience, func() error { return s.renewedSince(before) })
	s.requireStarts(starts)
}

func (s *site) addNames() {
	own := string(s.read("node.hcl"))
	reloadWith := func(name string) string {
		s.write("more-names.hcl", strings.Replace(own, `"] }`+"\n}", `", "`+name+`"] }`+"\n}", 1))
		return "node reload --yes --node-config more-names.hcl --node " + host(1)
	}
	s.fails(reloadWith("alice.admins.example.net"), "not allowed by this role")
	s.fails(reloadWith("10.98.0.1"), "has no certificate for 10.98.0.1")
	s.alice.does(reloadWith("eu." + balancer))
	must.NoError(s.t, s.presented()[1].VerifyHostname("eu."+balancer))
}
