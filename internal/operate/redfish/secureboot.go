package redfish

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/stmcginnis/gofish/schemas"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// secureBootState is the Secure Boot state of a machine.
type secureBootState struct {
	enabled bool // from the next start on
	mode    schemas.SecureBootModeType
	db      schemas.Link // of the certificates; empty if the BMC does not offer them
	entries []entry
}

// entry is a Certificate resource. An iDRAC describes a certificate without returning it.
type entry struct {
	CertificateString, SerialNumber string
	Subject                         struct{ CommonName string }
}

// trusts reports whether db contains the certificate.
func (s secureBootState) trusts(c *x509.Certificate) bool {
	return slices.ContainsFunc(s.entries, func(e entry) bool {
		if block, _ := pem.Decode([]byte(e.CertificateString)); block != nil {
			return bytes.Equal(block.Bytes, c.Raw)
		}
		serial, ok := new(big.Int).SetString(strings.ReplaceAll(e.SerialNumber, ":", ""), 16)
		return e.CertificateString == "" && ok && serial.Cmp(c.SerialNumber) == 0 &&
			e.Subject.CommonName == c.Subject.CommonName
	})
}

const enrolByHand = "enrol the image's certificate in the firmware's menu (see imagebuild help enrol-keys)"

func (m *Machine) secureBoot(ctx context.Context, s system) (state secureBootState, err error) {
	if s.SecureBoot == "" {
		return state, unsupported("the BMC does not manage Secure Boot", enrolByHand)
	}
	resource, err := get[struct {
		SecureBootEnable    bool
		SecureBootMode      schemas.SecureBootModeType
		SecureBootDatabases schemas.Link
	}](ctx, m.session, s.SecureBoot)
	if err != nil {
		return state, err
	}
	state = secureBootState{enabled: resource.SecureBootEnable, mode: resource.SecureBootMode}
	databases, err := m.session.members(ctx, resource.SecureBootDatabases)
	i := slices.IndexFunc(databases, func(l schemas.Link) bool { return strings.EqualFold(path.Base(l.String()), "db") })
	if err != nil || i < 0 {
		return state, err
	}
	db, err := get[struct{ Certificates schemas.Link }](ctx, m.session, databases[i])
	if err != nil {
		return state, err
	}
	state.db = db.Certificates
	state.entries, err = each[entry](ctx, m.session, state.db)
	return state, err
}

// Admission is what firmware does with a program that a certificate has signed.
type Admission int

// The admissions.
const (
	Unchecked Admission = iota // Secure Boot is off, so it starts any program
	Trusted                    // Secure Boot is on, and db contains the certificate
	Refused                    // Secure Boot is on, and db lacks the certificate
)

// Admits reads what the firmware does with a certificate from its next start on. It changes nothing, and fails as
// [Machine.Enrol] does if the BMC cannot enrol certificates.
func (m *Machine) Admits(ctx context.Context, c *x509.Certificate) (_ Admission, err error) {
	defer m.wrap(&err, "read the Secure Boot keys")
	_, state, err := m.keyDatabase(ctx)
	switch {
	case err != nil || !state.enabled:
		return Unchecked, err
	case state.trusts(c):
		return Trusted, nil
	}
	return Refused, nil
}

// EnforcesSecureBoot reads whether Secure Boot is on from the next start, also at a BMC that does not show the keys.
func (m *Machine) EnforcesSecureBoot(ctx context.Context) (_ bool, err error) {
	defer m.wrap(&err, "read the Secure Boot state")
	s, err := m.system(ctx)
	if err != nil {
		return false, err
	}
	state, err := m.secureBoot(ctx, s)
	return state.enabled && state.hasPlatformKey(), err
}

func (s secureBootState) hasPlatformKey() bool {
	return s.mode != schemas.SetupModeSecureBootModeType && s.mode != schemas.AuditModeSecureBootModeType
}

// keyDatabase returns the state of a machine whose BMC can enrol certificates.
func (m *Machine) keyDatabase(ctx context.Context) (s system, state secureBootState, err error) {
	if s, err = m.system(ctx); err != nil {
		return s, state, err
	}
	state, err = m.secureBoot(ctx, s)
	switch {
	case err != nil:
	case state.db == "":
		err = unsupported("the BMC gives no access to the key database", enrolByHand)
	case !state.hasPlatformKey():
		err = unsupported("the firmware has no platform key, so it would enforce nothing",
			"restore the default keys in the firmware's menu, or "+enrolByHand)
	}
	return s, state, err
}

// Enrol adds a certificate to db and then enables Secure Boot, unless that is done already. Both take effect at the
// machine's next start. The vendor's keys stay, because the option ROMs of the machine's cards need them.
func (m *Machine) Enrol(ctx context.Context, c *x509.Certificate) (changed bool, err error) {
	defer m.wrap(&err, "enrol the Secure Boot certificate")
	s, state, err := m.keyDatabase(ctx)
	if err != nil {
		return false, err
	}
	if !state.trusts(c) {
		err := m.addCertificate(ctx, s, state.db, c)
		r, _ := errors.AsType[*refusal](err)
		switch {
		case err == nil:
			changed = true
		case mentions(err, "alreadyexists"): // it is pending until the next start
		case !errors.Is(err, ErrUnsupported) && !unexplained(err, 0, http.StatusBadRequest, http.StatusConflict):
			return false, err
		case s.isDell():
			return false, unsupported(r.Error(),
				"set the BIOS attribute SecureBootPolicy to Custom and restart the machine, or "+enrolByHand)
		default:
			return false, unsupported(r.Error(), enrolByHand)
		}
	}
	if state.enabled {
		return changed, nil
	}
	err = m.session.patch(ctx, s.SecureBoot, map[string]bool{"SecureBootEnable": true})
	if unexplained(err, 0, http.StatusBadRequest) {
		err = hints.With(err, "enable Secure Boot in the firmware's menu")
	}
	return changed || err == nil, err
}

func (m *Machine) addCertificate(ctx context.Context, s system, db schemas.Link, c *x509.Certificate) error {
	body := map[string]any{"CertificateType": schemas.PEMCertificateType,
		"CertificateString": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))}
	send := func() error { return m.session.post(ctx, db.String(), body) }
	return act(ctx, m.session.config.Patience, send, func() (bool, error) {
		now, err := m.secureBoot(ctx, s)
		return now.trusts(c), err
	})
}
