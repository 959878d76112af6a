package scaffold

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func companyCA(t *testing.T, constraints string) {
	const create = "req -x509 -noenc -subj /CN=Company -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout company.key -out company.pem -addext "
	must.NoError(t, exec.Command("openssl", strings.Fields(create+constraints)...).Run())
}

func TestCompanysCASignsTheNewRootAndIsNotTrusted(t *testing.T) {
	newUser(t)
	companyCA(t, "nameConstraints=permitted;DNS:example.net")
	must.Get(Init(t.Context(), request(onVM+"ca:company.pem ca-key:company.key")))
	requireNoSecret(t)
	roots := must.Get(certificates.Parse(must.Get(os.ReadFile("prod/keys/ca.pem"))))
	if len(roots) != 1 || roots[0].Subject.CommonName != "prod root CA" || pki.CheckConstraints(roots[0], []string{"www.example.net"}) == nil {
		t.Fatalf("the first of %d roots is %q, for %q", len(roots), roots[0].Subject, roots[0].PermittedDNSDomains)
	}
	chain := pki.ReadCross("prod/keys", roots[0]).Chain
	must.NoError(t, certificates.VerifyAt(chain, certificates.Pool(must.Get(os.ReadFile("company.pem"))), "", time.Now()))
}

func TestCompanysCAThatCannotSignIsRefused(t *testing.T) {
	newUser(t)
	companyCA(t, "nameConstraints=permitted;DNS:example.org")
	for want, flags := range map[string]string{
		"send them a request": "platform:lab ca:company.pem",
		"does not permit":     onVM + "ca:company.pem ca-key:company.key",
	} {
		_, err := Init(t.Context(), request(flags))
		if _, missing := os.Stat("prod"); err == nil || !strings.Contains(hints.Render(err), want) || missing == nil {
			t.Errorf("got %v, want %q and no directory", err, want)
		}
	}
}
