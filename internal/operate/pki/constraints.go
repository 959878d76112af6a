package pki

import (
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// loginDomain contains the names of a directory's admins, and the name with which the root CA's holder logs in.
const loginDomain = "strongroom.invalid"

// privateNetworks contain no address of the internet. Every root permits them, because its constraints cannot change once
// clients trust it, and a cluster may have to move to another subnet on the day of a restore.
var privateNetworks = []string{"10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "::1/128", "fc00::/7"}

// Constrained returns a root CA of [NewRoot] with a certificate that permits only the domains of the nodes and of logins,
// private addresses, and the surroundings of the nodes' other networks.
func (ca CA) Constrained(nodes Scope, logins ...string) (CA, error) {
	permitted := Scope{Domains: slices.Clone(nodes.Domains)}
	for _, entry := range slices.Concat(logins, []string{loginDomain}, privateNetworks) {
		if err := permitted.Add(entry); err != nil {
			return CA{}, err
		}
	}
	for _, network := range nodes.Networks {
		if !permitted.coversNetwork(network) {
			permitted.Networks = append(permitted.Networks, allocationOf(network))
		}
	}
	template := ca.rootTemplate(permitted)
	cert, err := CA{Certificate: template, Key: ca.Key}.sign(template, ca.Key.Public())
	return CA{Certificate: cert, Key: ca.Key}, err
}

// allocationOf guesses from which block the owner of a public network takes the next one.
func allocationOf(network netip.Prefix) netip.Prefix {
	bits := 32
	if network.Addr().Is4() {
		bits = 16
	}
	return netip.PrefixFrom(network.Addr(), min(bits, network.Bits())).Masked()
}

// rootTemplate describes another certificate for the same root CA.
func (ca CA) rootTemplate(permitted Scope) *x509.Certificate {
	template := caTemplate("", ca.Certificate.NotAfter, levelsBelowRoot)
	template.RawSubject = ca.Certificate.RawSubject
	template.SubjectKeyId = ca.Certificate.SubjectKeyId
	permitted.constrain(template)
	return template
}

// CheckConstraints returns an error unless the name constraints of a root CA permit the names of nodes.
func CheckConstraints(root *x509.Certificate, names []string) error {
	name := firstExcluded(root, names)
	if name == "" {
		return nil
	}
	return hints.With(fmt.Errorf("the root CA cannot certify %.255q, because it is constrained to %s", name, describeConstraints(root)),
		"choose a name or an address within these; or add it to "+ScopeFile+", and change the root CA before a node uses it: "+
			"see imagebuild help name-constraints")
}

func checkLoginConstraints(ca *x509.Certificate, logins []string) error {
	name := firstExcluded(ca, logins)
	if name == "" {
		return nil
	}
	return hints.With(fmt.Errorf("the root CA cannot certify the login %.255q, because it is constrained to %s",
		name, strings.Join(ca.PermittedDNSDomains, ", ")), "choose a name in one of these domains that is not the nodes'")
}

// firstExcluded returns the first DNS name or IP address that the name constraints of a CA do not permit, or "".
func firstExcluded(ca *x509.Certificate, names []string) string {
	for _, name := range names {
		if !permits(ca, name) {
			return name
		}
	}
	return ""
}

func permits(ca *x509.Certificate, name string) bool {
	if address := net.ParseIP(name); address != nil {
		return isPermitted(ca.PermittedIPRanges, ca.ExcludedIPRanges, func(n *net.IPNet) bool { return n.Contains(address) })
	}
	name = strings.ToLower(name)
	return isPermitted(ca.PermittedDNSDomains, ca.ExcludedDNSDomains, func(domain string) bool {
		domain = strings.ToLower(domain)
		if domain == "" || strings.HasPrefix(domain, ".") { // All names, or only those below the domain.
			return strings.HasSuffix(name, domain)
		}
		return strings.HasSuffix("."+name, "."+domain)
	})
}

func isPermitted[T any](permitted, excluded []T, contains func(T) bool) bool {
	if slices.ContainsFunc(excluded, contains) {
		return false
	}
	return len(permitted) == 0 || slices.ContainsFunc(permitted, contains)
}

func describeConstraints(ca *x509.Certificate) string {
	list := func(domains []string, networks []*net.IPNet) string {
		entries := slices.Clone(domains)
		for _, network := range networks {
			entries = append(entries, network.String())
		}
		return strings.Join(entries, ", ")
	}
	description := list(ca.PermittedDNSDomains, ca.PermittedIPRanges)
	if description == "" {
		description = "all names"
	}
	if excluded := list(ca.ExcludedDNSDomains, ca.ExcludedIPRanges); excluded != "" {
		description += " except " + excluded
	}
	return description
}
