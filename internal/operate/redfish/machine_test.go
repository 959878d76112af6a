package redfish_test

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	program = "http://127.0.0.1/boot.efi"
	iso     = "http://127.0.0.1/image.iso"
)

func connect(t testing.TB, config redfish.Config) *redfish.Machine {
	t.Helper()
	m, err := redfish.Connect(t.Context(), config)
	must.NoError(t, err)
	t.Cleanup(func() { m.Close() })
	return m
}

// wantError checks the kind of an error, unless that is nil, and its text.
func wantError(t testing.TB, err, kind error, texts ...string) {
	t.Helper()
	if err == nil || kind != nil && !errors.Is(err, kind) {
		t.Fatalf("got the error %v, want the kind %v", err, kind)
	}
	for _, text := range texts {
		if !strings.Contains(hints.Render(err), text) {
			t.Errorf("the error lacks %q: %v", text, err)
		}
	}
}

func newCertificate(t testing.TB) *x509.Certificate {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	must.NoError(t, err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "Image signing"}}
	return certtest.Sign(t, template, template, public, private)
}

func TestEachMethodBootsOnlyOnce(t *testing.T) {
	for method, want := range map[redfish.Method]bmc.Start{
		redfish.HTTP:   {Target: bmc.HTTP, URL: program},
		redfish.Medium: {Target: bmc.CD, URL: iso},
		redfish.PXE:    {Target: bmc.PXE},
	} {
		t.Run(string(method), func(t *testing.T) {
			b := bmctest.Start(t, bmctest.Options{})
			m := connect(t, b.Config)
			for range 2 { // as after an interruption
				must.NoError(t, m.BootOnce(t.Context(), method, want.URL))
			}
			for range 2 {
				must.NoError(t, m.PowerOff(t.Context()))
				must.NoError(t, m.PowerOn(t.Context()))
			}
			got := b.Machine.Starts()
			if len(got) != 2 || got[0].Target != want.Target || got[0].URL != want.URL || got[1].Target != bmc.Disk {
				t.Errorf("starts: %+v", got)
			}
		})
	}
}

func TestCancelledBootStartsFromTheDisk(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	m := connect(t, b.Config)
	must.NoError(t, m.BootOnce(t.Context(), redfish.PXE, ""))
	must.NoError(t, m.CancelBoot(t.Context()))
	must.NoError(t, m.PowerOn(t.Context()))
	if got := b.Machine.Starts(); got[0].Target != bmc.Disk {
		t.Errorf("starts: %+v", got)
	}
}

func TestPowerChangesCanBeRepeated(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	m := connect(t, b.Config)
	for i, step := range []struct {
		do   func(context.Context) error
		want redfish.Power
	}{{m.PowerOff, redfish.Off}, {m.PowerOn, redfish.On}, {m.PowerOn, redfish.On}, {m.PowerOff, redfish.Off}} {
		must.NoError(t, step.do(t.Context()))
		if got, err := m.Power(t.Context()); got != step.want || b.Machine.On() != (got == redfish.On) {
			t.Errorf("step %d: power %q, error %v", i, got, err)
		}
	}
	if starts := len(b.Machine.Starts()); starts != 1 {
		t.Errorf("the machine started %d times", starts)
	}
}

func TestEjectLeavesOtherMediaAlone(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	m := connect(t, b.Config)
	must.NoError(t, m.BootOnce(t.Context(), redfish.Medium, iso))
	for _, step := range [][2]string{{"http://127.0.0.2/", iso}, {"http://127.0.0.1/", ""}, {iso, ""}} {
		must.NoError(t, m.Eject(t.Context(), step[0]))
		if got := b.Machine.Medium(); got != step[1] {
			t.Errorf("after ejecting %s, the drive contains %q", step[0], got)
		}
	}
}

func TestDescribeListsMethodsAndAddresses(t *testing.T) {
	d, err := connect(t, bmctest.Start(t, bmctest.Options{}).Config).Describe(t.Context())
	must.NoError(t, err)
	if got := fmt.Sprint(d.Power, d.MACs, d.Methods); got != "Off[52:54:00:00:00:01] [http medium pxe]" {
		t.Errorf("got %s", got)
	}
}

func TestMissingFeaturesAreNamedWithARemedy(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{Without: []bmc.Feature{bmc.HTTPBoot, bmc.VirtualMedia, bmc.Enrolment}})
	m := connect(t, b.Config)
	if d, err := m.Describe(t.Context()); !slices.Equal(d.Methods, []redfish.Method{redfish.PXE}) {
		t.Errorf("methods %v, error %v", d.Methods, err)
	}
	wantError(t, m.BootOnce(t.Context(), redfish.HTTP, program), redfish.ErrUnsupported, b.Config.Address, "hint: ")
	wantError(t, m.BootOnce(t.Context(), redfish.Medium, iso), redfish.ErrUnsupported, "hint: ")
	_, err := m.Enrol(t.Context(), newCertificate(t))
	wantError(t, err, redfish.ErrUnsupported, "firmware's menu")
	if must.NoError(t, m.PowerOn(t.Context())); b.Machine.Starts()[0].SecureBoot {
		t.Error("Secure Boot was enabled without the certificate")
	}
	m = connect(t, bmctest.Start(t, bmctest.Options{Unlicensed: true}).Config)
	wantError(t, m.BootOnce(t.Context(), redfish.Medium, iso), redfish.ErrLicence, "hint: install")
}

func TestEnrolmentHappensOnce(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	m, c := connect(t, b.Config), newCertificate(t)
	for _, want := range []bool{true, false} {
		if changed, err := m.Enrol(t.Context(), c); changed != want || err != nil {
			t.Fatalf("changed %t, error %v", changed, err)
		}
	}
	must.NoError(t, m.PowerOn(t.Context()))
	if s := b.Machine.Starts()[0]; !s.SecureBoot || len(s.Certificates) != 1 || !s.Certificates[0].Equal(c) {
		t.Errorf("start: %+v", s)
	}
	if changed, err := m.Enrol(t.Context(), newCertificate(t)); !changed || err != nil {
		t.Errorf("another certificate: changed %t, error %v", changed, err)
	}
}

func TestSessionIsClosedAfterCancellationAndAfterFailure(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	ctx, cancel := context.WithCancel(t.Context())
	m, err := redfish.Connect(ctx, b.Config)
	must.NoError(t, err)
	cancel()
	wantError(t, m.PowerOn(ctx), context.Canceled)
	must.NoError(t, m.Close())
	must.NoError(t, m.Close())
	b.Config.System = "2"
	_, err = redfish.Connect(t.Context(), b.Config)
	wantError(t, err, nil, `no system "2"`)
	if n := b.Sessions(); n != 0 {
		t.Errorf("%d sessions are open", n)
	}
}

func TestRefusedPasswordIsSentOnlyOnce(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	wrong := b.Config
	wrong.Password = redfish.Password("wrong-" + b.Password)
	var group sync.WaitGroup
	for range 5 {
		group.Go(func() {
			if _, err := redfish.Connect(t.Context(), wrong); !errors.Is(err, redfish.ErrLogin) {
				t.Errorf("got %v", err)
			}
		})
	}
	group.Wait()
	if n := b.RefusedLogins(); n != 1 {
		t.Errorf("%d logins were refused", n)
	}
	connect(t, b.Config)
}

func TestUntrustedCertificateShowsItsFingerprint(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	for _, pin := range []string{"", strings.Repeat("AB:", 31) + "AB"} {
		config := b.Config
		config.Fingerprint = pin
		_, err := redfish.Connect(t.Context(), config)
		wantError(t, err, redfish.ErrCertificate, b.Config.Fingerprint)
	}
	if b.Sessions() != 0 {
		t.Error("the password was sent")
	}
}

func TestUnreachableBMCIsNamed(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	m := connect(t, b.Config)
	b.Close()
	wantError(t, m.PowerOn(t.Context()), redfish.ErrUnreachable)
	_, err := redfish.Connect(t.Context(), b.Config)
	wantError(t, err, redfish.ErrUnreachable, b.Config.Address, "hint: check")
}

func TestAddressesAreChecked(t *testing.T) {
	for _, good := range []string{"bmc-1", "192.0.2.1:8443", "2001:db8::1", "[2001:db8::1]:443", "https://b/redfish/v1/"} {
		host, err := redfish.ParseAddress(good)
		if again, _ := redfish.ParseAddress(host); err != nil || again != host {
			t.Errorf("%q: %q, then %q, %v", good, host, again, err)
		}
	}
	for _, bad := range []string{"", "http://b", "ipmi://b", "root:hunter2@b", "b/redfish/v1/Systems/1", "b:0", "b:99999"} {
		if _, err := redfish.ParseAddress(bad); err == nil || strings.Contains(hints.Render(err), "hunter2") {
			t.Errorf("%q: %v", bad, err)
		}
	}
}
