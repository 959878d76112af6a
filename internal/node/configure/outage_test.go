package configure_test

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

const license = "license { key = \"file:/etc/license\" }\n"

func TestAttemptsOrderOneCertificate(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	hcl := strings.NewReplacer("METHOD", "gcp", "ROLE", "node").Replace(issuing) + license
	o, _, _ := machine(t, node.Credentials{Config: []byte(hcl), Material: reference.Material{CA: ca.PEM}})
	o.Resolve = func(text string) (string, error) {
		return strings.ReplaceAll(text, "{{ GetPrivateIP }}", "10.0.2.15"), nil
	}
	orders := 0
	o.Issue = func(_ context.Context, _ node.Issuer, _ reference.Reader, names []string) ([]byte, reference.Secret, error) {
		orders++
		cert, key := ca.Issue(certtest.Today(), names...)
		return cert, reference.NewSecret(key), nil
	}
	for range 3 {
		_, err := configure.Run(t.Context(), o)
		if err == nil {
			t.Fatal("the node is configured without its licence")
		}
		configure.Record(o, err)
	}
	if got := read(t, o.Root, check.ConfigureErrorPath); !strings.Contains(got, "cannot read /etc/license") {
		t.Errorf("the recorded error is %q", got)
	}
	put(t, o.Root, "etc/license", "text")
	_, err := configure.Run(t.Context(), o)
	if err != nil || orders != 1 {
		t.Errorf("%d orders, error %v", orders, err)
	}
	configure.Record(o, err)
	if _, err := os.Stat(o.Root + check.ConfigureErrorPath); err == nil {
		t.Error("the error is still recorded after the success")
	}
}

func TestRecordedErrorDoesNotQuoteTheConfiguration(t *testing.T) {
	r := newRenewing(t, `on_drift = "confidential"`)
	if err := os.Mkdir(r.o.Root+"/run/hostcheck", 0o755); err != nil {
		t.Fatal(err)
	}
	_, err := configure.Run(t.Context(), r.o)
	configure.Record(r.o, err)
	if got := read(t, r.o.Root, check.ConfigureErrorPath); strings.Contains(got, "confidential") || !strings.Contains(got, "strongroom.node.hcl:10:") {
		t.Errorf("the recorded error is %q", got)
	}
}

func TestCertificateIsRenewedWhileAnotherSourceIsAway(t *testing.T) {
	r := newRenewing(t, license)
	put(t, r.o.Root, "etc/license", "text")
	r.configure()
	if err := os.Remove(r.o.Root + "/etc/license"); err != nil {
		t.Fatal(err)
	}
	fresh := nodetest.Credentials(r.ca, "", "node.example").Material
	r.offer(fresh)
	done, err := r.renew()
	if server, _ := r.shown(); !done.TLS || server != string(fresh.Cert) {
		t.Errorf("the certificate is not renewed: %+v", done)
	}
	if err == nil || !strings.Contains(hints.Render(err), "license") || read(t, r.o.Root, "run/vault/license") != "text" {
		t.Errorf("the licence has to stay, and to be an error: %v", err)
	}
}

func TestExpiredCertificateStopsOnlyANewNode(t *testing.T) {
	r := newRenewing(t, "")
	later := func() time.Time { return time.Now().AddDate(0, 0, 3) }
	r.o.Now = later
	for range 2 {
		if _, err := configure.Run(t.Context(), r.o); err == nil || !strings.Contains(err.Error(), "expired at") {
			t.Fatalf("a new node: %v", err)
		}
	}
	r.o.Now = time.Now
	r.configure()
	r.o.Now = later
	r.configure()

	r.offer(nodetest.Credentials(r.ca, "", "other.example").Material)
	if _, err := configure.Run(t.Context(), r.o); err == nil || !strings.Contains(err.Error(), "is not valid for node.example") {
		t.Errorf("an expired certificate for another name: %v", err)
	}
}
