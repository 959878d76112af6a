package twoyears

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const companyFolder = "prod/" + keys.CrossFolder

func forDays(days int) certtest.Validity {
	return certtest.Validity{From: time.Now(), Until: time.Now().AddDate(0, 0, days)}
}

// companySigns adds the answer for a key in the folder of keys.
func (s *story) companySigns(ca *certtest.CA, key string, days int) {
	s.happens("The company signs %s for %d days.", key, days)
	c := s.onDuty.computer
	s.site.(*model).start(c, io.Discard, io.Discard)
	answer := ca.SignCA(must.Get(pki.CrossRequest("prod/keys/"+key)), forDays(days))
	must.Do(os.MkdirAll(c.path(companyFolder), 0o755))
	c.write(fmt.Sprintf("%s/%d.pem", companyFolder, time.Now().Unix()), string(slices.Concat(answer, ca.PEM)))
}

// requireTrust checks what a client says of each running node that trusts one CA, and asks for a name.
func (s *story) requireTrust(ca []byte, name string, want bool) {
	s.t.Helper()
	m := s.site.(*model)
	defer m.lock()()
	running := where(m.machines, (*machine).isOn)
	if len(running) != len(s.machines) {
		s.t.Fatalf("%d of %d machines run", len(running), len(s.machines))
	}
	for _, n := range running {
		if err := certificates.VerifyAt(n.chain(), certificates.Pool(ca), name, time.Now()); (err == nil) != want {
			s.t.Fatalf("%s: the client says %v", n.NodeID, err)
		}
	}
}

func (s *story) requireUp(flags string, status int, want string) {
	s.t.Helper()
	if r := s.run(s.onDuty.computer, up+flags); r.status != status || !strings.Contains(r.stderr, want) {
		s.t.Fatalf("up ends with %d, want %d and %q", r.status, status, want)
	}
}

func (s *story) requireTask(want string) {
	s.t.Helper()
	if tasks, _ := s.status(s.onDuty.computer); !strings.Contains(fmt.Sprint(tasks), want) {
		s.t.Fatalf("no task contains %q", want)
	}
}

func (s *story) requireCompanyToBeTrusted() {
	company := certtest.NewCA(s.t, forDays(9999))
	s.settle()
	s.companySigns(company, "ca-key.pem.age", 400)
	s.requireTrust(company.PEM, "", false)
	s.requireTask("apply the directory")
	s.requireUp("", 0, "lacks the company's CA")
	s.requireTrust(company.PEM, "", true)

	s.machinesCome()
	s.settle()
	s.pass(320)
	s.requireTrust(company.PEM, "", true)
	s.requireTask("have the company's CA sign the root CA again")

	s.pass(100)
	s.requireTrust(company.PEM, "", false)
	s.requireTrust([]byte(s.onDuty.read("prod/keys/ca.pem")), "", true)
	s.requireUp("", 0, "")
	s.requireTask("expired on")
	s.companySigns(company, "ca-key.pem.age", 400)
	s.settle()
	s.requireTrust(company.PEM, "", true)

	s.onDuty.write(companyFolder+"/wrong.pem", "wrong")
	s.requireUp("", failed, "wrong.pem")
	s.dismiss(s.people[1]) // The nodes get new certificates in spite of the wrong file.
	s.requireUp("", failed, "new CAs for logins")
	s.requireTrust(company.PEM, "", true)
	s.onDuty.remove(companyFolder + "/wrong.pem")
	s.requireUp("", 0, "")
	s.requireUp(" --replace-key next-ca", 0, "")
	s.requireTask("must have signed")
	s.requireUp(" --replace-key ca", failed, "but not the second one")
	s.companySigns(company, "next-ca.key.age", 400)
	s.requireUp(" --replace-key ca", 0, "")
	s.requireTrust(company.PEM, "", true)
	s.settle()

	s.loseEverything()
	s.pass(45)
	s.requireTrust(company.PEM, "", true)

	s.onDuty.remove(companyFolder)
	s.requireUp("", 0, "WILL FAIL")
	s.pass(45)
	s.requireTrust(company.PEM, "", false)
}

func (s *story) requireConstraintsToHold() {
	c := s.onDuty.computer
	addName := func(name string) { c.edit(`(issuer "cluster" \{ names = \[[^\]]*)`, `${1}, "`+name+`"`) }
	root := func() []byte { return []byte(c.read("prod/keys/ca.pem")) }

	addName("before.example")
	s.settle()
	s.requireTrust(root(), "before.example", true)

	listed := c.read("prod/keys/node-names.txt")
	addName("after.example")
	s.requireUp("", failed, `cannot certify "after.example"`)
	if c.read("prod/keys/node-names.txt") != listed {
		s.t.Error("the refused name was listed")
	}

	s.git(c, "checkout", ".")
	c.write("prod/keys/node-names.txt", listed+"after.example\n")
	s.requireUp(" --replace-key next-ca", 0, "")
	s.requireUp(" --replace-key ca", 0, "")
	addName("after.example")
	s.settle()
	cas := must.Get(certificates.Parse(root()))
	if len(cas) != 1 || pki.CheckConstraints(cas[0], []string{"after.example"}) != nil || pki.CheckConstraints(cas[0], []string{"other.example"}) == nil {
		s.t.Errorf("the first of %d root CAs permits %q", len(cas), cas[0].PermittedDNSDomains)
	}
}
