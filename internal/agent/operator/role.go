package operator

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
)

// Role determines the operations that a client may request.
type Role string

// The roles. Each includes those above it, but only an admin includes a fetcher, and a fetcher only a reader.
const (
	Reader   Role = "reader"
	Fetcher  Role = "fetcher" // of backups and of the audit trail, which it cannot decrypt
	Holder   Role = "holder"  // of a key share
	Operator Role = "operator"
	Admin    Role = "admin"
)

// Roles lists the roles, from the weakest.
func Roles() []Role { return []Role{Reader, Fetcher, Holder, Operator, Admin} }

var includedRoles = map[Role][]Role{
	Reader:   {Reader},
	Fetcher:  {Reader, Fetcher},
	Holder:   {Reader, Holder},
	Operator: {Reader, Holder, Operator},
	Admin:    Roles(),
}

// ParseRole returns the role with a name.
func ParseRole(name string) (Role, error) {
	if !slices.Contains(Roles(), Role(name)) {
		return "", fmt.Errorf("%q is not a role: use reader, fetcher, holder, operator or admin", name)
	}
	return Role(name), nil
}

// Includes reports whether r may do all that other may. An unknown role includes none, and is included in none.
func (r Role) Includes(other Role) bool { return slices.Contains(includedRoles[r], other) }

// unitPrefix keeps a department that happens to be called "admin" from being a role.
const unitPrefix = "strongroom:"

// Unit is the organizational unit (OU) that grants the role in the subject of a certificate.
func (r Role) Unit() string { return unitPrefix + string(r) }

// Units are the organizational units of a new certificate. A holder or a fetcher is a reader to nodes that do not know the role.
func (r Role) Units() []string {
	if r == Holder || r == Fetcher {
		return []string{Reader.Unit(), r.Unit()}
	}
	return []string{r.Unit()}
}

// Client is the holder of a certificate of the operators' CA.
type Client struct {
	Name   string `json:"name"`   // the common name
	Role   Role   `json:"role"`   // empty if the certificate grants none
	Serial string `json:"serial"` // of the certificate, in hexadecimal
}

// ClientOf reads a certificate, which the caller has verified. Of several roles, the strongest counts.
func ClientOf(cert *x509.Certificate) Client {
	c := Client{Name: strings.TrimSpace(cert.Subject.CommonName), Serial: cert.SerialNumber.Text(16)}
	for _, role := range Roles() {
		if slices.Contains(cert.Subject.OrganizationalUnit, role.Unit()) {
			c.Role = role
		}
	}
	return c
}
