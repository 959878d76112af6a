package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// TLSListener contains requirements for all TLS listeners in the server's configuration, checked by TLS handshakes over loopback. Several
// resources can check different aspects of a listener and share its handshakes.
//
// The listener of the block client_listener in node.hcl has a certificate of another CA for other names, so trusted, names, valid
// and days_left do not apply to it. hostcheck configure checks that certificate, and the list of what expires contains its date.
type TLSListener struct {
	Config      string `yaml:"config" json:"config"`           // the path of the server's configuration
	Authorities string `yaml:"authorities" json:"authorities"` // the path of the trusted CAs in PEM format
	Name        string `yaml:"name" json:"name"`               // a name that is unique for the configuration

	// MinVersion is the minimum TLS version: "tls12" or "tls13". Older versions must be rejected.
	MinVersion string `yaml:"min_version" json:"min_version,omitempty"`
	// StrongSuites requires that cipher suites without forward secrecy, and others that Go lists as insecure, are rejected.
	StrongSuites bool `yaml:"strong_suites" json:"strong_suites,omitempty"`
	// PlaintextRefused requires that requests without TLS are rejected.
	PlaintextRefused bool `yaml:"plaintext_refused" json:"plaintext_refused,omitempty"`
	// Trusted requires a certificate that is issued by one of the trusted CAs.
	Trusted bool `yaml:"trusted" json:"trusted,omitempty"`
	// Names are settings with URLs, such as "api_addr", for whose hosts the certificate must be valid.
	Names []string `yaml:"names" json:"names,omitempty"`
	// Valid requires that the certificate is valid now, by the node's clock.
	Valid bool `yaml:"valid" json:"valid,omitempty"`
	// DaysLeft is the minimum number of days before the certificate expires.
	DaysLeft int `yaml:"days_left" json:"days_left,omitempty"`
	// MinKeyBits maps the allowed key types ("RSA", "ECDSA", "Ed25519") to their minimum size.
	MinKeyBits map[string]int `yaml:"min_key_bits" json:"min_key_bits,omitempty"`
	// HSTSSeconds is the minimum max-age of Strict-Transport-Security. A listener that requires a client certificate or
	// X-Forwarded-For must reject a request without it, and its configuration must contain the header.
	HSTSSeconds int `yaml:"hsts_seconds" json:"hsts_seconds,omitempty"`
	// Redacted requires that the server does not reveal its version if redact_version is set.
	Redacted bool `yaml:"redacted" json:"redacted,omitempty"`
}

// tlsVersions maps the values of tls_min_version to versions, oldest first.
var tlsVersions = []struct{ word, version string }{{"tls10", "1.0"}, {"tls11", "1.1"}, {"tls12", "1.2"}, {"tls13", "1.3"}}

// Key implements control.Resource.
func (t *TLSListener) Key() control.Key {
	return control.Key{Kind: "tls_listener", Name: t.Config + "#" + t.Name}
}

// Validate implements control.Resource.
func (t *TLSListener) Validate() error {
	var r require
	for _, p := range []string{t.Config, t.Authorities} {
		r.that(absolute(p), "path %q is not an absolute, clean path", p)
	}
	r.that(slugName().MatchString(t.Name), "name %q is not a slug", t.Name)
	r.that(t.MinVersion == "" || t.MinVersion == "tls12" || t.MinVersion == "tls13", "min_version %q is neither tls12 nor tls13", t.MinVersion)
	for _, name := range t.Names {
		r.that(settingName().MatchString(name), "names: %q is not a setting (such as api_addr)", name)
	}
	r.that(t.DaysLeft >= 0 && t.DaysLeft <= 3650, "days_left %d is not between 0 and 3650", t.DaysLeft)
	r.that(t.HSTSSeconds >= 0, "hsts_seconds is negative")
	for kind, bits := range t.MinKeyBits {
		r.that(slices.Contains([]string{"RSA", "ECDSA", "Ed25519"}, kind), "key type %q is not one of RSA, ECDSA, Ed25519", kind)
		r.that(bits > 0, "min_key_bits: the minimum size for %s must be above 0", kind)
	}
	r.that(!t.Redacted || t.HSTSSeconds > 0, "redacted requires hsts_seconds, because it checks nothing if redact_version is not set")
	r.that(t.MinVersion != "" || t.StrongSuites || t.PlaintextRefused || t.Trusted || len(t.Names) > 0 || t.Valid || t.DaysLeft > 0 ||
		len(t.MinKeyBits) > 0 || t.HSTSSeconds > 0, "no requirement is set")
	return r.err()
}

// Render adds nothing: the certificate and the configuration are written at boot.
func (t *TLSListener) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Verify implements control.Resource.
func (t *TLSListener) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if stage < control.StageRun {
		return nil
	}
	o := effective(t.Key())
	read := serverconfig.Read(h, t.Config)
	if !reportConfig(o, read) {
		return o.out
	}
	settings := read.Settings
	addresses := serverconfig.Addresses(settings)
	if len(addresses) == 0 {
		o.check(t.Config, "a listener", "none", false)
		return o.out
	}
	clients, hasClients := serverconfig.ClientListener(t.Config, settings)
	for _, address := range addresses {
		seen, err := h.TLSListener(ctx, address, t.Authorities)
		if err != nil {
			o.unknown("TLS handshake with "+address, "a response", err)
			continue
		}
		source := "TLS handshake with " + address
		for _, l := range serverconfig.Listeners(settings) {
			if l.Local() == address && t.HSTSSeconds > 0 {
				seen.Health = verifyAdmission(o, l, source, seen.Health)
			}
		}
		required := t
		if hasClients && clients.Local() == address {
			required = t.forClients()
		}
		required.verifyListener(o, settings, source, seen)
	}
	return o.out
}

// forClients returns the requirements without those for the node's own certificate.
func (t *TLSListener) forClients() *TLSListener {
	rest := *t
	rest.Trusted = false
	rest.Names = nil
	rest.Valid = false
	rest.DaysLeft = 0
	return &rest
}

// verifyAdmission checks that a listener which is only for clients with a certificate, or for proxies, has turned the
// anonymous request away. A refusal has no headers, so the result then has the configured ones.
func verifyAdmission(o *observe, l serverconfig.Listener, source string, health host.Health) host.Health {
	var lacking string
	var refused bool
	switch {
	case health.Status == 0 && !health.NeedsCertificate():
		return health
	case l.RequiresCertificate():
		lacking, refused = "a client certificate", health.Status == 0
	case l.RequiresForwarding() && health.Status != 0:
		lacking, refused = "X-Forwarded-For", health.Status == http.StatusBadRequest
	default:
		return health
	}
	if !refused {
		o.equal(source+", request without "+lacking, "rejected", "HTTP status "+strconv.Itoa(health.Status))
		return health
	}
	o.equal(source+", request without "+lacking, "rejected", "rejected")
	hsts := l.Texts("custom_response_headers.default.strict-transport-security")
	return host.Health{Status: http.StatusBadRequest, HSTS: strings.Join(hsts, "; ")}
}

func (t *TLSListener) verifyListener(o *observe, settings *config.Settings, source string, seen host.TLSListener) {
	if t.MinVersion != "" {
		t.verifyVersions(o, source, seen)
	}
	if t.StrongSuites {
		const want = "cipher suite with forward secrecy"
		o.check(source+", weak cipher suites", "rejected", cmp.Or(seen.WeakSuite, "rejected"), seen.WeakSuite == "")
		for _, v := range seen.Versions {
			if v.Version == "1.2" && v.Accepted {
				o.check(source+", TLS 1.2", want, v.Suite, strings.HasPrefix(v.Suite, "TLS_ECDHE_"))
			}
		}
	}
	if t.PlaintextRefused {
		got := "rejected"
		if seen.Plaintext != 0 {
			got = "HTTP status " + strconv.Itoa(seen.Plaintext)
		}
		o.equal(source+", request without TLS", "rejected", got)
	}
	t.verifyCertificate(o, settings, source+", certificate", seen)
	if t.HSTSSeconds > 0 || t.Redacted {
		t.verifyHealth(o, settings, source+", /v1/sys/health", seen.Health)
	}
}

func (t *TLSListener) verifyVersions(o *observe, source string, seen host.TLSListener) {
	results := map[string]host.TLSVersion{}
	for _, v := range seen.Versions {
		results[v.Version] = v
	}
	newEnough, accepted := false, "none"
	for _, v := range tlsVersions {
		newEnough = newEnough || v.word == t.MinVersion
		result, tried := results[v.version]
		switch {
		case !tried:
			o.unknown(source+", TLS "+v.version, "a response", errors.New("not tried"))
		case newEnough && result.Accepted:
			accepted = join(accepted, "none", "TLS "+v.version+" with "+result.Suite)
		case !newEnough:
			got := "rejected"
			if result.Accepted {
				got = "accepted with " + result.Suite
			}
			o.equal(source+", TLS "+v.version, "rejected", got)
		}
	}
	o.check(source, t.MinVersion+" or later accepted", accepted, accepted != "none")
}

func (t *TLSListener) verifyCertificate(o *observe, settings *config.Settings, source string, seen host.TLSListener) {
	if !t.Trusted && len(t.Names) == 0 && !t.Valid && t.DaysLeft == 0 && len(t.MinKeyBits) == 0 {
		return
	}
	c := seen.Certificate
	if c == nil {
		o.check(source, "a certificate", "none: no handshake succeeded", false)
		return
	}
	if t.Trusted {
		got := "issued by " + c.Issuer
		if c.SelfSigned {
			got = "self-signed"
		} else if seen.Untrusted != "" {
			got = seen.Untrusted
		}
		o.check(source+" issuer", "a CA in "+t.Authorities, got, seen.Untrusted == "" && !c.SelfSigned)
		if seen.IssuerOutdated != "" {
			o.check(source+" issuer"+validitySource, "valid CA certificates", seen.IssuerOutdated, false)
		}
	}
	for _, setting := range t.Names {
		t.verifyName(o, settings, source, setting, *c)
	}
	if t.Valid {
		got := "valid until " + c.NotAfter.Format("2006-01-02T15:04:05Z")
		ok := true
		switch {
		case seen.Checked.Before(c.NotBefore):
			got, ok = "not valid before "+c.NotBefore.Format("2006-01-02T15:04:05Z"), false
		case seen.Checked.After(c.NotAfter):
			got, ok = "expired at "+c.NotAfter.Format("2006-01-02T15:04:05Z"), false
		}
		o.check(source+validitySource, "valid at "+seen.Checked.Format("2006-01-02T15:04:05Z"), got, ok)
	}
	if t.DaysLeft > 0 {
		left := int(c.NotAfter.Sub(seen.Checked).Hours() / 24)
		o.check(source+expirySource, fmt.Sprintf("in %d days or more", t.DaysLeft), fmt.Sprintf("in %d days", left), left >= t.DaysLeft)
	}
	if len(t.MinKeyBits) > 0 {
		least, known := t.MinKeyBits[c.KeyType]
		want := ""
		for _, kind := range slices.Sorted(maps.Keys(t.MinKeyBits)) {
			want = join(want, "", fmt.Sprintf("%s %d bits", kind, t.MinKeyBits[kind]))
		}
		o.check(source+" key", want+", or larger", fmt.Sprintf("%s %d bits", c.KeyType, c.KeyBits), known && c.KeyBits >= least)
		old := strings.Contains(c.Signature, "SHA1") || strings.Contains(c.Signature, "MD5") || strings.Contains(c.Signature, "MD2")
		o.check(source+" signature", "SHA-256 or stronger", c.Signature, c.Signature != "" && !old)
	}
}

var urlHost = lazy.Regexp(`^https?://(\[[0-9A-Fa-f:.%]+\]|[^/:\[\]]+)(:[0-9]+)?(/.*)?$`)

func (t *TLSListener) verifyName(o *observe, settings *config.Settings, source, setting string, c host.Certificate) {
	values := serverconfig.Texts(settings.Values(setting))
	if len(values) == 0 {
		o.check(source+" names", "valid for the host of "+setting, setting+" is not set", false)
	}
	for _, value := range values {
		m := urlHost().FindStringSubmatch(value)
		if m == nil {
			o.check(source+" names", "valid for the host of "+setting, fmt.Sprintf("%s %q is not a URL", setting, value), false)
			continue
		}
		name := strings.Trim(m[1], "[]")
		got := "valid for " + name
		err := c.Covers(name)
		if err != nil {
			got = err.Error()
		}
		o.check(source+" names", "valid for "+name+" ("+setting+")", got, err == nil)
	}
}

var maxAge = lazy.Regexp(`(?i)(?:^|;)\s*max-age\s*=\s*"?([0-9]{1,12})"?\s*(?:;|$)`)

func (t *TLSListener) verifyHealth(o *observe, settings *config.Settings, source string, health host.Health) {
	if health.Status == 0 {
		o.unknown(source, "a response", errors.New(cmp.Or(health.Error, "no response")))
		return
	}
	if t.HSTSSeconds > 0 {
		seconds := 0
		if m := maxAge().FindStringSubmatch(health.HSTS); m != nil {
			seconds, _ = strconv.Atoi(m[1])
		}
		o.check(source+" Strict-Transport-Security", fmt.Sprintf("max-age=%d or more", t.HSTSSeconds), cmp.Or(health.HSTS, "not set"), seconds >= t.HSTSSeconds)
	}
	if t.Redacted && slices.ContainsFunc(settings.Values("listener.tcp.redact_version"), func(v config.Value) bool { return config.Same("true", v.Text) }) {
		o.equal(source+" version", "hidden", cmp.Or(health.Version, "hidden"))
	}
}
