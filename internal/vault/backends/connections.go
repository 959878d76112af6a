package backends

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"path"
	"slices"
	"strings"
)

// Surroundings is what the examination of connections needs from the host.
type Surroundings struct {
	Addresses []netip.Addr                      // of the host itself, besides the loopback addresses
	ReadFile  func(path string) ([]byte, error) // reads a file by the path that the server uses
}

// Weakness is a connection to another machine without TLS, or without verification of the peer. It contains no values,
// which may be secrets.
type Weakness struct {
	What   string // "storage.mysql.address without tls_ca_file"
	Remedy string // an instruction for a person
}

// Connections is the result for all blocks.
type Connections struct {
	Examined []string // the names of the blocks that have connections
	Weak     []Weakness
	Unknown  []error
}

// Connections examines the connections to the storage, the seals and the service registry. It judges the configured
// addresses, not those of further members that a cluster announces to its clients.
func (s Server) Connections(around Surroundings) Connections {
	out := Connections{Unknown: s.Unknown()}
	for _, b := range s.blocks() {
		if b.row == nil || !needsRow(strings.Split(b.name, ".")[0]) {
			continue
		}
		if !slices.Contains(out.Examined, b.name) {
			out.Examined = append(out.Examined, b.name)
		}
		if b.row.connect == nil {
			continue
		}
		c := &connection{block: b, Surroundings: around}
		b.row.connect(c)
		if c.hidden.hidden { // it may have decided the result either way
			c.found, c.unknown = nil, []error{c.hidden.unknown()}
		}
		out.Weak, out.Unknown = append(out.Weak, c.found...), append(out.Unknown, c.unknown...)
	}
	out.Weak = slices.Compact(out.Weak)
	return out
}

// connection collects what is found about one block.
type connection struct {
	block
	Surroundings
	found   []Weakness
	unknown []error
	hidden  value // a variable that was needed, and whose value is not known
}

// read is get, and remembers values that are not known.
func (c *connection) read(name string) value {
	v := c.get(name)
	if v.hidden {
		c.hidden = v
	}
	return v
}

func (c *connection) weak(what, remedy string) { c.found = append(c.found, Weakness{what, remedy}) }

func (c *connection) cannotTell(format string, a ...any) {
	c.unknown = append(c.unknown, fmt.Errorf(c.name+": "+format, a...))
}

// remote reports whether one of a comma-separated list of addresses belongs to another machine.
func (c *connection) remote(addresses string) bool {
	return slices.ContainsFunc(strings.Split(addresses, ","), func(a string) bool { return !c.local(a) })
}

// local reports whether a URL, a host with or without a port, or the path of a socket belongs to the host itself.
func (c *connection) local(address string) bool {
	scheme, address := cutScheme(strings.TrimSpace(address))
	if scheme == "unix" || scheme == "unixs" {
		return true
	}
	if end := strings.IndexAny(address, "/?#"); end >= 0 {
		address = address[:end]
	}
	address = address[strings.LastIndexByte(address, '@')+1:]
	if name, _, err := net.SplitHostPort(address); err == nil {
		address = name
	}
	if ip, err := netip.ParseAddr(strings.Trim(address, "[]")); err == nil {
		return ip.Unmap().IsLoopback() || ip.IsUnspecified() || slices.Contains(c.Addresses, ip.Unmap())
	}
	return address == "" || hasWord("localhost localhost. localhost.localdomain ip6-localhost", strings.ToLower(address))
}

// cutScheme returns the scheme of an address in lower case, or "", and the rest.
func cutScheme(address string) (scheme, rest string) {
	if scheme, rest, ok := strings.Cut(address, "://"); ok {
		return strings.ToLower(scheme), rest
	}
	return "", address
}

// url examines a URL, and reports whether it leads to another machine with TLS. The default scheme is the one that the
// client uses for an address without a scheme.
func (c *connection) url(v value, defaultScheme string) (encrypted bool) {
	switch scheme, _ := cutScheme(strings.TrimSpace(v.text)); {
	case c.local(v.text):
	case cmp.Or(scheme, defaultScheme) == "https":
		return true
	case scheme == "http":
		c.weak(v.from+" with http://", "use an address with https:// in "+v.from)
	default:
		c.weak(v.from+" without https://", "use an address with https:// in "+v.from)
	}
	return false
}

// verified examines a setting or a variable that switches verification off.
func (c *connection) verified(name string) {
	if v := c.read(name); isOn(v.text) {
		c.weak(v.from+" is true", "name the certificate authority of "+c.name+", then remove "+v.from)
	}
}

// urls is for blocks whose connections depend on nothing but some URLs.
func urls(defaultScheme string, names ...string) func(*connection) {
	return func(c *connection) {
		for _, name := range names {
			c.url(c.read(name), defaultScheme)
		}
	}
}

func all(each ...func(*connection)) func(*connection) {
	return func(c *connection) {
		for _, connect := range each {
			connect(c)
		}
	}
}

// switched is for blocks with a list of hosts, a setting that switches TLS on, and tls_skip_verify.
func switched(hosts, setting, on string) func(*connection) {
	return func(c *connection) {
		switch v := c.read(hosts); {
		case !c.remote(v.text):
		case !isOn(c.read(setting).text):
			c.weak(v.from+" without "+setting, fmt.Sprintf("set %s = %q in %s", setting, on, c.name))
		default:
			c.verified("tls_skip_verify")
		}
	}
}

// raft examines how a node joins. Afterwards the members always use TLS with certificates of their own.
func raft(c *connection) {
	for _, v := range c.values(setting{name: "retry_join.leader_api_addr"}) {
		c.url(v, "http")
	}
	for _, v := range c.values(setting{name: "retry_join.auto_join_scheme"}) {
		if strings.EqualFold(v.text, "http") {
			c.weak(v.from+" is http", "remove "+v.from)
		}
	}
	for _, v := range c.values(setting{name: "retry_join.auto_join"}) {
		for _, a := range argumentsOf(v.text) {
			switch {
			case a.name == "insecure" && a.text != "", a.name == "insecure_ssl" && isOn(a.text):
				c.weak(v.from+" with "+a.name, "remove "+a.name+" from "+v.from)
			case hasWord("auth_url endpoint url", a.name):
				c.url(value{text: a.text, from: a.name + " in " + v.from}, "https")
			}
		}
	}
	// The server also accepts retry_join as text with JSON in it.
	if text := c.read("retry_join").text; text != "" && text != "[]" {
		c.cannotTell("retry_join is written as text, which hostcheck does not read")
	}
}

func aerospike(c *connection) {
	v := c.read("hostlist")
	if v.text == "" {
		v = c.read("hostname")
	}
	if c.remote(v.text) {
		c.weak(v.from+" without TLS", "use another storage or a tunnel on this host, since "+c.name+" does not support TLS")
	}
}

func consul(c *connection) {
	address := c.read("address")
	if c.local(address.text) {
		return
	}
	scheme, _ := cutScheme(address.text)
	inFile := address.from == c.full("address")
	chosen := c.read("scheme").text
	if chosen == "" && inFile {
		chosen = scheme
	}
	switch {
	case chosen == "https", chosen == "" && isOn(c.read("CONSUL_HTTP_SSL").text):
		c.verified("tls_skip_verify")
	case scheme == "https" && !inFile: // only now does Consul's library take the TLS settings from the environment
		if v := c.read("CONSUL_HTTP_SSL_VERIFY"); v.text != "" && !isOn(v.text) {
			c.weak(v.from+" is false", "set CONSUL_CACERT, then remove "+v.from)
		}
	case scheme == "http":
		c.url(address, "")
	default:
		c.weak(address.from+` without scheme = "https"`, `set scheme = "https" and tls_ca_file in `+c.name)
	}
}

func etcd(c *connection) {
	if v := c.read("discovery_srv"); v.text != "" {
		c.cannotTell("the DNS records of %s decide whether TLS is used", v.from)
		return
	}
	scheme := "http"
	if c.read("tls_ca_file").text != "" || c.read("tls_cert_file").text != "" && c.read("tls_key_file").text != "" {
		scheme = "https"
	}
	address := c.read("address")
	for one := range strings.SplitSeq(address.text, ",") {
		c.url(value{text: one, from: address.from}, scheme)
	}
}

// foundationDB reads the cluster file, "description:id@host:port:tls,…", in which each coordinator is marked for TLS.
func foundationDB(c *connection) {
	content, err := c.ReadFile(c.read("cluster_file").text)
	if err != nil {
		c.cannotTell("read cluster_file: %w", err)
		return
	}
	for line := range strings.Lines(string(content)) {
		_, coordinators, ok := strings.Cut(strings.TrimSpace(line), "@")
		if !ok || strings.HasPrefix(line, "#") {
			continue
		}
		for one := range strings.SplitSeq(coordinators, ",") {
			switch address, encrypted := strings.CutSuffix(one, ":tls"); {
			case c.local(address):
			case !encrypted:
				c.weak(c.full("cluster_file")+" with a coordinator without :tls", "switch the cluster of FoundationDB to TLS")
			case strings.Contains(c.read("tls_verify_peers").text, "Check.Valid=0"):
				c.weak(c.full("tls_verify_peers")+" with Check.Valid=0", "write Check.Valid=1 in "+c.full("tls_verify_peers"))
			}
		}
		return
	}
	c.cannotTell("cluster_file names no coordinators")
}

func mysql(c *connection) {
	if v := c.read("address"); !c.local(v.text) && c.read("tls_ca_file").text == "" {
		c.weak(v.from+" without tls_ca_file", "set tls_ca_file in "+c.name)
	}
}

// sqlServer has no setting for TLS. But the server pastes its settings into the driver's connection string, so that
// options can follow the name of the host.
func sqlServer(c *connection) {
	v := c.read("server")
	name, _, _ := strings.Cut(v.text, ";")
	name, _, _ = strings.Cut(name, `\`) // an instance follows
	if name == "." || strings.EqualFold(name, "(local)") || c.local(name) {
		return
	}
	options := map[string]string{}
	for _, text := range []string{v.text, c.read("appname").text, c.read("port").text} {
		for option := range strings.SplitSeq(strings.ToLower(text), ";") {
			name, text, _ := strings.Cut(option, "=")
			options[strings.TrimSpace(name)] = strings.TrimSpace(text)
		}
	}
	if !isOn(options["encrypt"]) || isOn(options["trustservercertificate"]) {
		c.weak(v.from+" without verified encryption", "append ;encrypt=true to "+v.from+", without trustservercertificate")
	}
}

func postgres(c *connection) {
	url := c.read("connection_url")
	given := map[string]string{}
	for _, a := range argumentsOf(url.text) {
		given[a.name] = a.text
	}
	get := func(name string) string {
		if text, ok := given[name]; ok {
			return text
		}
		return c.read("PG" + strings.ToUpper(name)).text
	}
	if get("service") != "" && (given["host"] == "" || given["sslmode"] == "") {
		c.cannotTell("the host or sslmode comes from a service file, which hostcheck does not read")
		return
	}
	if !c.remote(get("host")) {
		return
	}
	// Without a check of the host's name, only a certificate authority of one's own keeps strangers out.
	ownAuthority := func() bool { root := get("sslrootcert"); return root != "" && root != "system" }
	if mode := get("sslmode"); mode == "verify-full" || (mode == "verify-ca" || mode == "require") && ownAuthority() {
		return
	}
	from := cmp.Or(url.from, c.full("connection_url"))
	c.weak(from+" without sslmode=verify-full", "set sslmode=verify-full and sslrootcert in "+from)
}

func s3(c *connection) {
	endpoint, disabled := c.read("endpoint"), c.read("disable_ssl")
	scheme, _ := cutScheme(endpoint.text)
	if isOn(disabled.text) && scheme == "" && (endpoint.text == "" || !c.local(endpoint.text)) {
		c.weak(disabled.from+" is true", "remove "+disabled.from)
		return
	}
	c.url(endpoint, "https")
}

func swift(c *connection) {
	urls("https", "auth_url", "storage_url")(c)
	if c.read("storage_url").text == "" {
		c.cannotTell("without storage_url, the identity service names the address of the storage")
	}
}

// pkcs11 knows the libraries of devices that are part of the host. The library of a vendor may use the network.
func pkcs11(c *connection) {
	library := strings.ToLower(path.Base(c.read("lib").text))
	local := []string{"softhsm", "tpm2", "opensc", "ykcs11"}
	if !slices.ContainsFunc(local, func(name string) bool { return strings.Contains(library, name) }) {
		c.cannotTell("the library of the HSM makes the connection, with settings of its own")
	}
}

// transit reads VAULT_SKIP_VERIFY besides tls_skip_verify, since false in the file does not undo the variable.
func transit(c *connection) {
	if c.url(c.read("address"), "http") {
		c.verified("tls_skip_verify")
		c.verified("VAULT_SKIP_VERIFY")
	}
}
