package node

import (
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/all"
)

// VaultIssuer is the PKI secrets engine of another Vault or OpenBao.
type VaultIssuer struct {
	Address   string // URL
	Mount     string // "pki"
	Role      string // of the mount
	Namespace string
	TTL       time.Duration // 0: that of the role
	Auth      IssuerAuth
}

// IssuerAuth is the login to the issuer, as this instance of a cloud.
type IssuerAuth struct {
	Method  string            // the label of a cloud's login
	Options map[string]string // "mount", "role", and those of the method
}

type vaultIssuerSpec struct {
	Address   string         `hcl:"address"`
	Mount     string         `hcl:"mount,optional"`
	Role      string         `hcl:"role"`
	Namespace string         `hcl:"namespace,optional"`
	TTL       string         `hcl:"ttl,optional"`
	Names     []string       `hcl:"names,optional"`
	Auth      issuerAuthSpec `hcl:"auth,block"`
}

type issuerAuthSpec struct {
	Method string   `hcl:"method,label"`
	Rest   struct{} `hcl:",remain"`
}

// A timer renews the certificate after two thirds of its life. The last third must allow some attempts, up to an hour apart.
const minCertificateTTL = 6 * time.Hour

func (s vaultIssuerSpec) check(block locator, errs *ConfigErrors) *VaultIssuer {
	if block.isString("address") {
		if err := CheckURL(s.Address); err != nil {
			errs.add(block.attribute("address"), "for example \"https://pki.example.net:8200\"", "address: %v", err)
		}
	}
	i := &VaultIssuer{Address: s.Address, Mount: "pki", Role: s.Role, Namespace: strings.Trim(s.Namespace, "/")}
	if block.isString("mount") {
		i.Mount = strings.Trim(s.Mount, "/")
	}
	for name, v := range map[string]struct {
		text  string
		parts bool
	}{"mount": {i.Mount, true}, "role": {s.Role, false}, "namespace": {i.Namespace, true}} {
		if block.isString(name) && !apiName(v.text, v.parts) {
			errs.add(block.attribute(name), "use letters, digits, dots, dashes and underscores", "%s: invalid name %q", name, v.text)
		}
	}
	checkDuration(block, "ttl", s.TTL, minCertificateTTL, 10*365*24*time.Hour, &i.TTL, errs)
	i.Auth = s.Auth.check(block, errs)
	return i
}

func (s issuerAuthSpec) check(issuer locator, errs *ConfigErrors) IssuerAuth {
	logins := all.Providers().Logins()
	login := logins.Find(s.Method)
	if login == nil {
		if issuer.count("auth") == 1 { // its absence has been reported
			errs.add(issuer.label("auth"), "use one of "+strings.Join(logins.Labels(), ", "), "unsupported auth method %q", s.Method)
		}
		return IssuerAuth{}
	}
	block := issuer.block("auth")
	auth := IssuerAuth{s.Method, parseOptions("auth "+s.Method, block, optionsOf(login.Block), errs).text}
	for _, name := range []string{"mount", "role"} {
		if block.isString(name) && !apiName(auth.Options[name], name == "mount") {
			errs.add(block.attribute(name), "use letters, digits, dots, dashes and underscores", "%s: invalid name %q", name, auth.Options[name])
		}
	}
	checkWithCloud(block, login.Block, auth.Options, errs)
	return auth
}
