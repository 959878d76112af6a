package baseline

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// Parameter is a setting that a user can choose for an image.
type Parameter struct {
	Name    string `yaml:"name"`
	Type    string `yaml:"type"` // one of ParameterTypes
	Default string `yaml:"default"`
	// OneOf or Pattern restricts the values of a string: a list of values, or a regular expression for the whole value.
	OneOf   []string `yaml:"one_of"`
	Pattern string   `yaml:"pattern"`
	// Least and Most are the required minimum and maximum of a number.
	Least int `yaml:"least"`
	Most  int `yaml:"most"`
	// Within are the networks that must contain every entry of a cidr_list.
	Within []string `yaml:"within"`
	// HTTPS lets a port be 443 or 444, although these are privileged.
	HTTPS bool `yaml:"https"`
	// Requires names the parameters that must differ from their defaults if this one does.
	Requires []string `yaml:"requires"`
	// When selects the profiles that support other values than the default. Otherwise is the reason why others do not.
	When        map[string][]string `yaml:"when"`
	Otherwise   string              `yaml:"otherwise"`
	Description string              `yaml:"description"`
}

// ParameterTypes are the supported types of parameters. Lists are separated by spaces; in the catalogue such a parameter can only be an item of a
// list, and is replaced by its entries.
var ParameterTypes = []ParameterType{
	{Name: "string", check: (*Parameter).checkString},
	{Name: "number", check: (*Parameter).checkNumber},
	{Name: "duration", Values: "seconds, minutes or hours, such as 90s, 15m or 24h", check: (*Parameter).checkDuration},
	{Name: "port", Values: "a port from 1024 to 65535", check: (*Parameter).checkPort},
	{Name: "cidr_list", Values: "networks and addresses, separated by spaces", list: true, check: (*Parameter).checkNetworks},
	{Name: "unit_list", Values: "names of systemd units, separated by spaces", list: true, check: (*Parameter).checkUnits},
	{Name: "account_list", Values: "names of accounts, separated by spaces", list: true, check: (*Parameter).checkAccounts},
	{Name: "port_list", Values: "ports from 1024 to 65535, separated by spaces", list: true, check: (*Parameter).checkPorts},
	{Name: "path_list", Values: "absolute paths, separated by spaces", list: true, check: (*Parameter).checkPaths},
	{Name: "plugin_list", Values: "TYPE:NAME:VERSION:COMMAND:SHA256, separated by spaces", list: true, check: (*Parameter).checkPlugins},
	{Name: "certificates", Values: "CA certificates in PEM format, or empty", canonical: canonicalPEM, shown: shownPEM, check: (*Parameter).checkCertificates},
	{
		Name: "public_keys", Values: "Ed25519 or P-256 public keys in PEM format, or empty",
		canonical: canonicalKeys, shown: shownKeys, check: (*Parameter).checkPublicKeys,
	},
}

// ParameterType is a type of parameters.
type ParameterType struct {
	Name   string
	Values string // description of valid values; empty for strings and numbers, which depend on the parameter
	list   bool
	check  func(p *Parameter, value string) error
	// canonical and shown convert a value for the baseline and for tables. nil: unchanged.
	canonical func(value string) string
	shown     func(value string) string
}

func (p *Parameter) kind() (ParameterType, error) {
	i := slices.IndexFunc(ParameterTypes, func(t ParameterType) bool { return t.Name == p.Type })
	if i < 0 {
		var known []string
		for _, t := range ParameterTypes {
			known = append(known, t.Name)
		}
		return ParameterType{}, fmt.Errorf("parameter %s: type %q is not one of %s", p.Name, p.Type, strings.Join(known, ", "))
	}
	return ParameterTypes[i], nil
}

// Values describes the valid values.
func (p *Parameter) Values() string {
	t, err := p.kind()
	switch {
	case err != nil:
		return ""
	case len(p.OneOf) > 0:
		return strings.Join(p.OneOf, ", ")
	case p.Pattern != "":
		return p.Pattern
	case p.Type == "number":
		return fmt.Sprintf("a number from %d to %d", p.Least, p.Most)
	case p.HTTPS:
		return strings.Join(httpsPorts, ", ") + ", or " + t.Values
	case len(p.Within) > 0:
		return t.Values + ", within " + strings.Join(p.Within, ", ")
	}
	return t.Values
}

// ValueError is an invalid value of a parameter.
type ValueError struct {
	Parameter string
	Err       error
}

func (e *ValueError) Error() string { return "parameter " + e.Parameter + ": " + e.Err.Error() }
func (e *ValueError) Unwrap() error { return e.Err }

// Check validates a value. The error contains the parameter, the value and a fix.
func (p *Parameter) Check(value string) error {
	t, err := p.kind()
	if err != nil {
		return err
	}
	if !utf8.ValidString(value) { // JSON would replace what is not
		return &ValueError{p.Name, fmt.Errorf("%q is not UTF-8", value)}
	}
	if err := t.check(p, value); err != nil {
		return &ValueError{p.Name, err}
	}
	return nil
}

// checkFor validates a value for a profile, which may support only the default.
func (p *Parameter) checkFor(profile control.Profile, value string) error {
	if err := p.Check(value); err != nil {
		return err
	}
	if value != p.Default && !selects(p.When, profile) {
		reason := strings.Join(strings.Fields(p.Otherwise), " ")
		err := fmt.Errorf("%q is not supported for %s/%s: %s", value, profile.Server, profile.Platform, reason)
		return &ValueError{p.Name, hints.With(err, fmt.Sprintf("remove it or set it to %q", p.Default))}
	}
	return nil
}

// checkRequired applies [Parameter.Requires] to the values of all parameters.
func checkRequired(all []Parameter, values map[string]string) error {
	changed := map[string]bool{}
	for _, p := range all {
		changed[p.Name] = values[p.Name] != p.canonical(p.Default)
	}
	var errs []error
	for _, p := range all {
		missing := slices.DeleteFunc(slices.Clone(p.Requires), func(name string) bool { return changed[name] })
		if changed[p.Name] && len(missing) > 0 {
			err := hints.With(fmt.Errorf("%q requires %s", values[p.Name], strings.Join(missing, ", ")),
				"turn each of them on too; imagebuild controls lists their values")
			errs = append(errs, &ValueError{p.Name, err})
		}
	}
	return errors.Join(errs...)
}

// validate checks the declaration itself.
func (p *Parameter) validate() error {
	var errs []error
	complain := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("parameter %s: "+format, append([]any{p.Name}, args...)...))
	}
	if !parameterName().MatchString(p.Name) {
		complain("name: must be lower-case words with underscores")
	}
	if p.Name == privilegedPort {
		complain("name: a built-in condition has this name: rename the parameter")
	}
	if (p.Type == "string") != (len(p.OneOf) > 0 || p.Pattern != "") || len(p.OneOf) > 0 && p.Pattern != "" {
		complain("type string requires either one_of or pattern; other types have neither")
	}
	if (p.Type == "number") != (p.Least < p.Most) || p.Least < 0 {
		complain("type number requires least and a higher most; other types have neither")
	}
	if _, err := regexp.Compile(p.Pattern); err != nil {
		complain("pattern: %w", err)
	}
	if len(p.Within) > 0 && p.Type != "cidr_list" {
		complain("within requires type cidr_list")
	}
	if p.HTTPS && p.Type != "port" {
		complain("https requires type port")
	}
	for _, w := range p.Within {
		if _, err := netip.ParsePrefix(w); err != nil {
			complain("within: %q is not a network", w)
		}
	}
	for name := range p.When {
		if !slices.Contains(profileFields, name) {
			complain("when: %q is not one of %s", name, strings.Join(profileFields, ", "))
		}
	}
	if (len(p.When) > 0) != (strings.TrimSpace(p.Otherwise) != "") {
		complain("when and otherwise require each other")
	}
	if len(errs) == 0 {
		if err := p.Check(p.Default); err != nil {
			errs = append(errs, fmt.Errorf("default of %w", err))
		}
	}
	return errors.Join(errs...)
}

var parameterName = lazy.Regexp(`^[a-z][a-z0-9]*(_[a-z0-9]+)*$`)

func (p *Parameter) checkString(value string) error {
	if len(p.OneOf) > 0 {
		if !slices.Contains(p.OneOf, value) {
			return fmt.Errorf("%q is not one of %s", value, strings.Join(p.OneOf, ", "))
		}
		return nil
	}
	re, err := regexp.Compile("^(?:" + p.Pattern + ")$")
	if err != nil {
		return fmt.Errorf("pattern: %w", err)
	}
	if !re.MatchString(value) {
		return fmt.Errorf("%q does not match %s (such as %q)", value, p.Pattern, p.Default)
	}
	return nil
}

func (p *Parameter) checkNumber(value string) error {
	n, err := strconv.Atoi(value)
	if err != nil || value != strconv.Itoa(n) || n < p.Least || n > p.Most {
		return fmt.Errorf("%q is not a number from %d to %d (such as %s)", value, p.Least, p.Most, p.Default)
	}
	return nil
}

var durationText = lazy.Regexp(`^[1-9][0-9]{0,5}[smh]$`)

func (p *Parameter) checkDuration(value string) error {
	if !durationText().MatchString(value) {
		return fmt.Errorf("%q is not a duration: want an integer with the unit s, m or h, such as %q", value, p.Default)
	}
	return nil
}

// httpsPorts are the only privileged ports that the server may have: that of HTTPS, and the cluster port that the server
// derives from it, which an existing cluster may use.
var httpsPorts = []string{"443", "444"}

// privilegedPort is the name in a when that is "on" if the server needs a capability for a port, and otherwise "off".
const privilegedPort = "privileged_port"

func isUnprivilegedPort(value string) bool {
	n, err := strconv.ParseUint(value, 10, 16)
	return err == nil && n >= 1024 && value == strconv.FormatUint(n, 10)
}

func (p *Parameter) checkPort(value string) error {
	switch {
	case isUnprivilegedPort(value), p.HTTPS && slices.Contains(httpsPorts, value):
		return nil
	case p.HTTPS:
		return fmt.Errorf("%q is not a port from 1024 to 65535 (such as %s), nor %s", value, p.Default, strings.Join(httpsPorts, " or "))
	}
	return fmt.Errorf("%q is not a port from 1024 to 65535 (such as %s); services on a node have no capability for lower ports", value, p.Default)
}

func (p *Parameter) checkNetworks(value string) error {
	seen := map[netip.Prefix]string{}
	for text := range strings.FieldsSeq(value) {
		prefix, err := netip.ParsePrefix(text)
		if err != nil {
			addr, addrErr := netip.ParseAddr(text)
			if addrErr != nil || addr.Zone() != "" {
				return fmt.Errorf("%q is neither a network nor an IP address (such as 169.254.169.254, 10.0.0.0/8 or fd00:ec2::254, separated by spaces)", text)
			}
			prefix = netip.PrefixFrom(addr, addr.BitLen())
		}
		switch before, twice := seen[prefix]; {
		case prefix.Addr().Is4In6():
			return fmt.Errorf("%q is an IPv4-mapped IPv6 address: use the IPv4 address", text)
		case prefix != prefix.Masked():
			return fmt.Errorf("%q has host bits set: use %s, or the address without a prefix length", text, prefix.Masked())
		case prefix.Bits() == 0:
			return fmt.Errorf("%q includes all addresses: list the required networks", text)
		case twice:
			return fmt.Errorf("%q is a duplicate of %q", text, before)
		case len(p.Within) > 0 && !slices.ContainsFunc(p.Within, func(w string) bool { return contains(w, prefix) }):
			return hints.With(fmt.Errorf("%q is not within %s", text, strings.Join(p.Within, " or ")), "to allow other destinations, set firewall.egress in node.hcl")
		}
		seen[prefix] = text
	}
	return nil
}

// contains reports whether a network contains another one.
func contains(outer string, inner netip.Prefix) bool {
	o, err := netip.ParsePrefix(outer)
	return err == nil && o.Contains(inner.Addr()) && o.Bits() <= inner.Bits()
}

var unitText = lazy.Regexp(`^[A-Za-z0-9:_.\\-]+(@[A-Za-z0-9:_.\\-]*)?\.(service|socket|timer|path|mount|automount|target|slice|scope|swap|device)$`)

func (p *Parameter) checkUnits(value string) error {
	seen := map[string]bool{}
	for name := range strings.FieldsSeq(value) {
		if !unitText().MatchString(name) || len(name) > 255 {
			return fmt.Errorf("%q is not a unit name with a suffix (such as node-exporter.service or log-ship@eu.timer, separated by spaces)", name)
		}
		if seen[name] {
			return fmt.Errorf("%q is a duplicate", name)
		}
		seen[name] = true
	}
	return nil
}

func (p *Parameter) checkAccounts(value string) error {
	for name := range strings.FieldsSeq(value) {
		if !resource.IsAccountName(name) {
			return fmt.Errorf("%q is not the name of an account (such as prometheus, separated by spaces)", name)
		}
	}
	return nil
}

func (p *Parameter) checkPorts(value string) error {
	for port := range strings.FieldsSeq(value) {
		if !isUnprivilegedPort(port) {
			return fmt.Errorf("%q is not a port from 1024 to 65535 (such as 9100, separated by spaces)", port)
		}
	}
	return nil
}

func (p *Parameter) checkPaths(value string) error {
	for name := range strings.FieldsSeq(value) {
		if err := plugins.CheckPath(name); err != nil {
			return err
		}
	}
	return nil
}

func (p *Parameter) checkPlugins(value string) error {
	_, err := plugins.Parse(value)
	return err
}

// canonical returns a value as in the baseline: lists are sorted and separated by one space, so that the same choice always gives the same
// bytes.
func (p *Parameter) canonical(value string) string {
	t, err := p.kind()
	switch {
	case err != nil:
		return value
	case t.canonical != nil:
		return t.canonical(value)
	case !t.list:
		return value
	}
	entries := strings.Fields(value)
	slices.Sort(entries)
	return strings.Join(entries, " ")
}

// Shown formats a value for a table.
func (p *Parameter) Shown(value string) string {
	if t, err := p.kind(); err == nil && t.shown != nil {
		return t.shown(value)
	}
	return value
}

// portsApart rejects parameters with the same port, because only one of the services could listen.
func portsApart(parameters []Parameter, values map[string]string) error {
	taken := map[string]string{}
	var errs []error
	for _, p := range parameters {
		if p.Type != "port" && p.Type != "port_list" {
			continue
		}
		for port := range strings.FieldsSeq(values[p.Name]) {
			if other, twice := taken[port]; twice {
				errs = append(errs, &ValueError{p.Name, fmt.Errorf("port %s is already used by %s: set one of the two to another port", port, other)})
			}
			taken[port] = p.Name
		}
	}
	return errors.Join(errs...)
}
