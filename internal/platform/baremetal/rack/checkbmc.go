package rack

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/preflight"
)

func (c *checker) checkBMC(ctx context.Context, r *preflight.Report, m *machine, known bootHistory) {
	if m.BMC == nil {
		checkMethods(r, m, known)
		return
	}
	bmc, err := c.connect(ctx, m)
	if err != nil {
		r.Fail("login", err, "correct the machine's bmc block")
		return
	}
	defer bmc.Close()
	r.Pass("login", "the BMC %s accepts the user %s", m.BMC.Address, m.BMC.Username)
	checkRole(ctx, r, bmc)
	if m.hardware, err = bmc.Describe(ctx); err != nil {
		r.Fail("identity", err, "restart the BMC, or update its firmware")
		return
	}
	checkHardware(r, m)
	methods := checkMethods(r, m, known)
	if slices.ContainsFunc(methods, func(b bootMethod) bool { return b.kind == redfish.Medium }) {
		checkLicences(ctx, r, bmc)
	}
	c.checkSecureBoot(ctx, r, m, bmc)
}

// connect returns a BMC to which no change can be sent.
func (c *checker) connect(ctx context.Context, m *machine) (*redfish.Machine, error) {
	login := redfish.Config{Address: m.BMC.Address, Username: m.BMC.Username, System: m.BMC.System,
		Password: redfish.Password(preflight.Redacted)}
	login.MAC, _ = net.ParseMAC(m.MAC)
	_, err := preflight.Observe(c.recording, "login of "+m.Name, func() (readable bool, err error) {
		if login, err = c.block(m.Name).Login(); err != nil {
			return false, err
		}
		c.recording.Hide(string(login.Password.Reveal()))
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	login.Wrap = func(next http.RoundTripper) http.RoundTripper {
		return preflight.ReadOnly(c.recording.Transport(next), redfish.Harmless)
	}
	bmc, err := redfish.Connect(ctx, login)
	if err == nil {
		return bmc, nil
	}
	// A replay makes no handshake, so it cannot find by itself what was wrong with a certificate.
	distrust, _ := preflight.Observe(c.recording, "certificate of "+m.Name, func() (string, error) {
		if errors.Is(err, redfish.ErrCertificate) {
			return hints.Render(err), nil
		}
		return "", nil
	})
	if distrust != "" {
		return nil, errors.New(distrust)
	}
	return nil, err
}

func checkRole(ctx context.Context, r *preflight.Report, bmc *redfish.Machine) {
	const remedy = "make sure that the user has the role Administrator on the BMC"
	switch role, err := bmc.Role(ctx); {
	case err != nil:
		r.Unknown("privileges", err, remedy)
	case !role.Systems:
		r.Fail("privileges", fmt.Errorf("the role %s may not change the power or the boot source", role.Name), remedy)
	case !role.Manager:
		r.Unknown("privileges", fmt.Errorf("some BMCs do not let the role %s change media and keys", role.Name), remedy)
	default:
		r.Pass("privileges", "the user has the role %s", role.Name)
	}
}

func checkHardware(r *preflight.Report, m *machine) {
	h := m.hardware
	switch mixedUp := m.checkOtherMachines(); {
	case mixedUp != nil:
		r.Fail("identity", mixedUp, "")
	case !m.identified():
		r.Unknown("identity", m.unidentified(), "")
	case m.Serial != "" && !h.HasSerial(m.Serial):
		r.Unknown("identity", fmt.Errorf("the BMC does not report the serial number %q", m.Serial),
			"compare serial with the machine's label, because an installer without it is refused")
	default:
		r.Pass("identity", "the %s %s matches the machine block, and is %s", h.Manufacturer, h.Model,
			strings.ToLower(string(h.Power)))
	}
}

func checkMethods(r *preflight.Report, m *machine, known bootHistory) []bootMethod {
	methods, err := m.methodsAfter(known)
	if err != nil {
		r.Fail("boot", err, "")
		return nil
	}
	var words []string
	for _, b := range methods {
		words = append(words, b.words)
	}
	detail := "it will try " + strings.Join(words, ", then ")
	if methods[0].id == known.Worked {
		detail += "; the first has worked before"
	}
	if err := m.hardware.MediaErr; err != nil {
		detail += "; virtual media cannot be used: " + hints.Line(err)
	}
	if m.hardware.VerifiesMedia {
		detail += "; over HTTPS, the BMC requires a media_certificate that it trusts"
	}
	r.Pass("boot", "%s", detail)
	return methods
}

func checkLicences(ctx context.Context, r *preflight.Report, bmc *redfish.Machine) {
	switch licences, err := bmc.Licences(ctx); {
	case err != nil:
		r.Unknown("licences", err, "see in the BMC's web interface whether virtual media are licensed")
	case len(licences) == 0:
		r.Pass("licences", "the BMC lists none and shows its virtual drives; some demand one only when a medium is inserted")
	default:
		r.Pass("licences", "the BMC shows its virtual drives, and lists %s", strings.Join(licences, ", "))
	}
}

func (c *checker) checkSecureBoot(ctx context.Context, r *preflight.Report, m *machine, bmc *redfish.Machine) {
	const check = "Secure Boot"
	const byHand = "see in the firmware's menu whether Secure Boot is on, and whether db contains the image's certificate"
	enforced, err := bmc.EnforcesSecureBoot(ctx)
	signed := c.certificate != nil
	enrols := signed && m.BMC.SecureBoot != "leave"
	switch {
	case err != nil:
		r.Unknown(check, errors.New(hints.Line(err)), byHand)
		return
	case !enforced && !enrols:
		r.Pass(check, "it is off, so the firmware starts any installer")
		return
	case !signed:
		r.Fail(check, errors.New("it is on, and there is no signed image"), "sign the image (see imagebuild help secure-boot-keys)")
		return
	}
	switch admission, err := bmc.Admits(ctx, c.certificate); {
	case err != nil:
		r.Unknown(check, err, byHand)
	case admission == redfish.Trusted:
		r.Pass(check, "it is on, and the firmware trusts the image")
	case enrols:
		r.Pass(check, "the BMC offers the key database, so the image's certificate will be enrolled")
	default:
		r.Fail(check, errors.New("it is on, and db lacks the image's certificate"),
			`enrol the certificate, or remove secure_boot = "leave"`)
	}
}

// CheckBMCs is the part of [Check] that needs no image. It returns the findings that are not good, for an image that will
// be signed with a certificate, which may be nil.
func (r *Rack) CheckBMCs(ctx context.Context, names []string, certificate *x509.Certificate) ([]preflight.Finding, error) {
	c := &checker{site: Candidate{Rack: r, ImageErr: errors.ErrUnsupported}, certificate: certificate}
	input, err := c.readInput(ctx, names)
	if err != nil {
		return nil, err
	}
	var report preflight.Report
	for _, m := range input.selected() {
		report.Subject = m.Name
		c.checkBMC(ctx, &report, m, input.Machines[slices.Index(m.all, m)].BootHistory)
	}
	return slices.DeleteFunc(report.Findings, func(f preflight.Finding) bool { return f.Outcome == preflight.Pass }), nil
}
