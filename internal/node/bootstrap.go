package node

import (
	"encoding/base64"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
)

// BootstrapDirectory is for the results of initializing a cluster. Volumes for key shares are mounted below it.
const BootstrapDirectory = "/var/lib/hostcheck/bootstrap"

// CredentialBootstrapToken is a root token that key holders have generated, to resume an interrupted bootstrap.
const CredentialBootstrapToken = "strongroom.bootstrap.token"

// BootstrapCredentialNames are the credentials of hostcheck bootstrap beside those of TLS.
var BootstrapCredentialNames = []string{
	CredentialBootstrapToken,
	"strongroom.bootstrap.sink-1", "strongroom.bootstrap.sink-2", "strongroom.bootstrap.sink-3", "strongroom.bootstrap.sink-4", "strongroom.bootstrap.sink-5",
	"strongroom.bootstrap.sink-6", "strongroom.bootstrap.sink-7",
}

// Bootstrap is how a new cluster is initialized. It contains no secrets.
type Bootstrap struct {
	Here bool   `json:"here"`           // this node initializes the cluster; only one node may have it
	Lock string `json:"lock,omitempty"` // a directory on a volume that all candidates share: the first one initializes
	// LockStore is an object store in which the first of all candidates takes a lock; nil: none.
	LockStore   *SnapshotSink    `json:"lock_store,omitempty"`
	Threshold   int              `json:"threshold"` // number of shares that unseal
	Shares      []BootstrapShare `json:"shares"`    // in the order of the file
	Nodes       []string         `json:"nodes"`     // DNS names of the nodes' certificates; may contain *
	Logins      []BootstrapLogin `json:"logins"`    // of people, by certificate
	Provisioner Provisioner      `json:"provisioner"`
	Autopilot   Autopilot        `json:"autopilot"`
	// Replaces lists the ids of earlier clusters of this name whose traces do not prevent a new cluster. It may contain [UnknownCluster].
	Replaces []string `json:"replaces,omitempty"`
}

// UnknownCluster stands for the id of a cluster where nothing records it, as for an archive without a valid manifest.
const UnknownCluster = "unknown"

// BootstrapShare is one share of the recovery key (with seal shamir: of the unseal key), with its holder and its destination.
type BootstrapShare struct {
	Name string        `json:"name"`
	Age  string        `json:"age,omitempty"` // public key: "age1…"
	PGP  string        `json:"pgp,omitempty"` // public key: base64 of its binary form
	Sink BootstrapSink `json:"sink"`
}

// BootstrapLogin is a role of the cert auth method.
type BootstrapLogin struct {
	Name   string    `json:"name"`
	Policy string    `json:"policy"` // one of BootstrapPolicies
	Names  []string  `json:"names"`  // DNS names of the certificate; may contain *
	CA     Reference `json:"ca,omitempty"`
}

// BootstrapPolicies are the policies of logins.
var BootstrapPolicies = []string{"admin", "provisioner", "break-glass"}

// Provisioner is the token for setting up engines, auth methods and policies.
type Provisioner struct {
	Age  string        `json:"age"`
	TTL  time.Duration `json:"ttl"`  // of the token
	Wrap time.Duration `json:"wrap"` // TTL of the wrapping token
	Sink BootstrapSink `json:"sink"`
}

// Autopilot is the configuration of Raft autopilot, with the server's names.
type Autopilot struct {
	CleanupDeadServers bool          `json:"cleanup_dead_servers"`
	MinQuorum          int           `json:"min_quorum"`
	DeadAfter          time.Duration `json:"dead_server_last_contact_threshold"`
}

// BootstrapSink is the destination of one secret.
type BootstrapSink struct {
	Type    string            `json:"type"` // "file", "vault", "transit", or the label of a cloud's secret store
	Options map[string]string `json:"options"`
	Token   Reference         `json:"token,omitempty"`
	CA      Reference         `json:"ca,omitempty"`
}

type bootstrapSpec struct {
	Here        *bool            `hcl:"here,optional"`
	Lock        string           `hcl:"lock,optional"`
	Replaces    []string         `hcl:"replaces,optional"`
	LockStores  []sinkSpec       `hcl:"lock_store,block"`
	Threshold   string           `hcl:"threshold"`
	Nodes       []string         `hcl:"nodes"`
	Shares      []shareSpec      `hcl:"share,block"`
	Logins      []loginSpec      `hcl:"login,block"`
	Provisioner *provisionerSpec `hcl:"provisioner,block"`
	Autopilot   *autopilotSpec   `hcl:"autopilot,block"`
}

type shareSpec struct {
	Name  string              `hcl:"name,label"`
	Age   string              `hcl:"age,optional"`
	PGP   string              `hcl:"pgp,optional"`
	Sinks []bootstrapSinkSpec `hcl:"sink,block"`
}

type loginSpec struct {
	Name   string   `hcl:"name,label"`
	Policy string   `hcl:"policy"`
	Names  []string `hcl:"names"`
	CA     string   `hcl:"ca,optional"`
}

type provisionerSpec struct {
	Age   string              `hcl:"age"`
	TTL   string              `hcl:"ttl,optional"`
	Wrap  string              `hcl:"wrap,optional"`
	Sinks []bootstrapSinkSpec `hcl:"sink,block"`
}

type autopilotSpec struct {
	Cleanup   *bool  `hcl:"cleanup_dead_servers,optional"`
	MinQuorum string `hcl:"min_quorum,optional"`
	DeadAfter string `hcl:"dead_server_last_contact_threshold,optional"`
}

type bootstrapSinkSpec struct {
	Type       string `hcl:"type,label"`
	Path       string `hcl:"path,optional"`
	Address    string `hcl:"address,optional"`
	Mount      string `hcl:"mount,optional"`
	Key        string `hcl:"key,optional"`
	Namespace  string `hcl:"namespace,optional"`
	ServerName string `hcl:"server_name,optional"`
	Token      string `hcl:"token,optional"`
	CA         string `hcl:"ca,optional"`
	Name       string `hcl:"name,optional"`
	Region     string `hcl:"region,optional"`
	Project    string `hcl:"project,optional"`
	VaultName  string `hcl:"vault_name,optional"`
	Endpoint   string `hcl:"endpoint,optional"`
}

// bootstrapSinkType is a supported sink with its keys.
type bootstrapSinkType struct {
	name               string
	required, optional []string
}

func bootstrapSinkTypes() []bootstrapSinkType {
	types := []bootstrapSinkType{
		{"file", []string{"path"}, nil},
		{"vault", []string{"address", "path", "token"}, []string{"mount", "namespace", "server_name", "ca"}},
		{"transit", []string{"address", "key", "path", "token"}, []string{"mount", "namespace", "server_name", "ca"}},
	}
	for _, store := range all.Providers().SecretStores() {
		t := bootstrapSinkType{name: store.Label}
		for _, k := range store.Keys {
			if k.Required {
				t.required = append(t.required, k.Name)
			} else {
				t.optional = append(t.optional, k.Name)
			}
		}
		types = append(types, t)
	}
	return types
}

const maxShares = 20

// check returns nil without the block.
func (s *bootstrapSpec) check(at locator, errs *ConfigErrors) *Bootstrap {
	if s == nil {
		return nil
	}
	block := at.block("bootstrap")
	b := &Bootstrap{Here: s.Here != nil && *s.Here, Lock: s.Lock, Nodes: s.Nodes, Replaces: s.Replaces}
	for i, id := range s.Replaces {
		if !apiName(id, false) {
			errs.add(block.element("replaces", i), "copy the id from the bootstrap's message, or from cluster_id in the manifest of a backup", "replaces: invalid cluster id %q", id)
		}
	}
	if block.isString("lock") {
		checkBelow(block, "lock", s.Lock, errs)
	}
	b.LockStore = checkLockStore(block, errs)
	ways := len(block.blocks("lock_store"))
	for _, one := range []bool{b.Here, block.has("lock")} {
		if one {
			ways++
		}
	}
	if ways > 1 {
		errs.add(at.start("bootstrap"), "set only one of here, lock and lock_store: here = true on exactly one node, or the same lock or lock_store on all candidates",
			"bootstrap: here, lock and lock_store are mutually exclusive")
	}
	var places []string
	unique := func(sink BootstrapSink, at locator) {
		if name := sink.place(); name != "" {
			if slices.Contains(places, name) {
				errs.add(at.body.SrcRange, "use another sink or path for each secret", "two secrets have the same destination %s", name)
			}
			places = append(places, name)
		}
	}
	b.Shares = checkShares(block, s.Shares, unique, errs)
	b.Threshold = checkCount(block, "threshold", s.Threshold, 1, max(1, len(s.Shares)), errs)
	if b.Threshold == 1 && len(s.Shares) > 1 {
		errs.add(block.attribute("threshold"), "use \"2\" or more", "threshold 1 is allowed for a single share only")
	}
	checkNames(block, "nodes", s.Nodes, errs)
	b.Logins = checkLogins(at, block, s.Logins, errs)
	b.Provisioner = s.Provisioner.check(at, block, unique, errs)
	b.Autopilot = s.Autopilot.check(block, errs)
	return b
}

// checkLockStore returns nil without the block.
func checkLockStore(block locator, errs *ConfigErrors) *SnapshotSink {
	blocks := block.blocks("lock_store")
	if len(blocks) != 1 || len(blocks[0].labels) != 1 {
		return nil // reported elsewhere
	}
	store, ok := storeOf("lock_store", blocks[0], sinkTypes()[1:], errs)
	if !ok {
		return nil
	}
	return &store
}

func checkShares(block locator, specs []shareSpec, unique func(BootstrapSink, locator), errs *ConfigErrors) []BootstrapShare {
	var out []BootstrapShare
	blocks := block.blocks("share")
	if len(blocks) == 0 {
		errs.add(block.body.SrcRange, "add share \"NAME\" { age = \"age1…\", sink \"file\" { … } } for each key holder", "bootstrap: missing share block")
	}
	if len(blocks) > maxShares {
		errs.add(block.body.SrcRange, "five shares with threshold 3 are usual", "bootstrap: more than %d shares", maxShares)
	}
	for i, spec := range specs {
		at := blocks.at(i)
		if !apiName(spec.Name, false) {
			errs.add(at.body.SrcRange, "use letters, digits, dots, dashes and underscores", "share: invalid name %q", spec.Name)
		}
		share := BootstrapShare{Name: spec.Name, Age: spec.Age, PGP: spec.PGP, Sink: checkSink(at, spec.Sinks, errs)}
		unique(share.Sink, at)
		switch {
		case at.has("age") == at.has("pgp"):
			errs.add(at.body.SrcRange, "set the public key of the holder: age = \"age1…\" or pgp = \"BASE64\"", "share %q requires either age or pgp", spec.Name)
		case at.isString("age"):
			checkRecipient(at.attribute("age"), spec.Age, errs)
		case at.isString("pgp"):
			if key, err := base64.StdEncoding.DecodeString(spec.PGP); err != nil || len(key) < 16 || key[0]&0x80 == 0 {
				errs.add(at.attribute("pgp"), "gpg --export FINGERPRINT | base64 -w0", "pgp: not a binary OpenPGP key in base64")
			} else if tag := packetTag(key[0]); tag != 6 {
				errs.add(at.attribute("pgp"), "gpg --export FINGERPRINT | base64 -w0; if it was the private key, generate a new one", "pgp: not a public key")
			}
		}
		for _, other := range out {
			if other.Name == share.Name {
				errs.add(at.body.SrcRange, "use one name for each holder", "duplicate share %q", share.Name)
			}
			if other.Age != "" && other.Age == share.Age || other.PGP != "" && other.PGP == share.PGP {
				errs.add(at.body.SrcRange, "use one key for each share", "shares %q and %q have the same public key", other.Name, share.Name)
			}
			if (other.Age == "") != (share.Age == "") {
				errs.add(at.body.SrcRange, "use age for all shares, or pgp for all: the server encrypts all shares or none", "shares %q and %q have different kinds of public keys", share.Name, other.Name)
			}
		}
		out = append(out, share)
	}
	return out
}

// packetTag returns the type of an OpenPGP packet (RFC 9580, section 4.2).
func packetTag(first byte) byte {
	if first&0x40 != 0 {
		return first & 0x3f
	}
	return first >> 2 & 0xf
}

// checkSink returns the only sink of a block.
func checkSink(at locator, specs []bootstrapSinkSpec, errs *ConfigErrors) BootstrapSink {
	blocks := at.blocks("sink")
	if len(specs) != 1 {
		errs.add(at.body.SrcRange, "add sink \"file\" { path = \""+BootstrapDirectory+"/…\" } or sink \"vault\" { … }", "%d sink blocks, want one", len(specs))
		return BootstrapSink{}
	}
	spec, block := specs[0], blocks.at(0)
	bootstrapSinks := bootstrapSinkTypes()
	i := 0
	var names []string
	for i = range bootstrapSinks {
		if names = append(names, bootstrapSinks[i].name); bootstrapSinks[i].name == spec.Type {
			break
		}
	}
	kind := bootstrapSinks[i]
	if kind.name != spec.Type {
		errs.add(blocks[0].label0(), "use one of "+strings.Join(names, ", "), "unsupported sink %q", spec.Type)
		return BootstrapSink{}
	}
	for _, name := range kind.required {
		if !block.has(name) {
			errs.add(block.body.SrcRange, "add "+name+" to the block", "sink %s: missing key %s", kind.name, name)
		}
	}
	for name, attr := range block.body.Attributes {
		if !slices.Contains(kind.required, name) && !slices.Contains(kind.optional, name) {
			errs.add(attr.NameRange, knownNames(slices.Concat(kind.required, kind.optional), nil), "unknown key %q of sink %s", name, kind.name)
		}
	}
	sink := BootstrapSink{Type: spec.Type, Options: map[string]string{}}
	for name, value := range map[string]string{"path": spec.Path, "address": spec.Address, "mount": spec.Mount, "key": spec.Key, "namespace": spec.Namespace, "server_name": spec.ServerName,
		"name": spec.Name, "region": spec.Region, "project": spec.Project, "vault_name": spec.VaultName, "endpoint": spec.Endpoint} {
		if value != "" {
			sink.Options[name] = value
		}
	}
	switch spec.Type {
	case "file":
		if block.isString("path") {
			checkBelow(block, "path", spec.Path, errs)
		}
	case "vault":
		sink.checkServer(block, spec, "secret", []string{"path", "mount", "namespace"}, errs)
	case "transit":
		if block.isString("path") {
			checkBelow(block, "path", spec.Path, errs)
		}
		if block.isString("key") && !apiName(spec.Key, false) {
			errs.add(block.attribute("key"), "use letters, digits, dots, dashes and underscores", "key: invalid name %q", spec.Key)
		}
		sink.checkServer(block, spec, "transit", []string{"mount", "namespace"}, errs)
	default:
		written := cloud.Options{} // with the empty values, which are mistakes
		for name := range block.body.Attributes {
			if block.isString(name) {
				written[name] = sink.Options[name]
			}
		}
		checkWithCloud(block, all.Providers().SecretStores().Find(spec.Type).Block, written, errs)
	}
	return sink
}

// checkServer checks the keys for a secrets engine of another Vault or OpenBao.
func (s *BootstrapSink) checkServer(block locator, spec bootstrapSinkSpec, mount string, paths []string, errs *ConfigErrors) {
	if s.Options["mount"] == "" {
		s.Options["mount"] = mount
	}
	if block.isString("address") {
		if err := CheckURL(spec.Address); err != nil {
			errs.add(block.attribute("address"), "for example \"https://vault.example.net:8200\"", "address: %v", err)
		}
	}
	for _, name := range paths {
		if block.isString(name) && !apiName(s.Options[name], true) {
			errs.add(block.attribute(name), "use letters, digits, dots, dashes and underscores, separated by slashes", "%s: invalid path", name)
		}
	}
	checkServerName(block, spec.ServerName, errs)
	s.Token = bootstrapReference(block, "token", spec.Token, errs)
	s.CA = reference(block, "ca", spec.CA, "", errs)
}

// bootstrapReference parses a reference to a secret. Its credentials are those that only hostcheck bootstrap loads.
func bootstrapReference(at locator, name, text string, errs *ConfigErrors) Reference {
	if !at.isString(name) {
		return ""
	}
	r, problem, hint := parseReference(text, BootstrapCredentialNames)
	if problem != "" {
		errs.add(at.attribute(name), hint+leakedHint, "%s %s", name, problem)
	}
	return r
}

// place identifies the destination, which must be unique.
func (s BootstrapSink) place() string {
	if s.Type == "transit" {
		return "file:" + s.Options["path"]
	}
	return s.Name()
}

// Name identifies the sink in the report and in messages.
func (s BootstrapSink) Name() string {
	switch s.Type {
	case "file":
		return "file:" + s.Options["path"]
	case "vault":
		return "vault:" + s.Options["address"] + "/" + path.Join(s.Options["namespace"], s.Options["mount"], s.Options["path"])
	case "transit":
		return "transit:" + s.Options["address"] + "/" + path.Join(s.Options["namespace"], s.Options["mount"], s.Options["key"]) + ":" + s.Options["path"]
	}
	if store := all.Providers().SecretStores().Find(s.Type); store != nil {
		return s.Type + ":" + strings.Join(store.Place(s.Options), "/")
	}
	return ""
}

func checkLogins(top, block locator, specs []loginSpec, errs *ConfigErrors) []BootstrapLogin {
	var out []BootstrapLogin
	blocks := block.blocks("login")
	for i, spec := range specs {
		at := blocks.at(i)
		login := BootstrapLogin{Name: spec.Name, Policy: spec.Policy, Names: spec.Names, CA: reference(at, "ca", spec.CA, "", errs)}
		if !apiName(spec.Name, false) {
			errs.add(at.body.SrcRange, "use letters, digits, dots, dashes and underscores", "login: invalid name %q", spec.Name)
		}
		if at.isString("policy") && !slices.Contains(BootstrapPolicies, spec.Policy) {
			errs.add(at.attribute("policy"), "use one of "+strings.Join(BootstrapPolicies, ", "), "unsupported policy %q", spec.Policy)
		}
		checkNames(at, "names", spec.Names, errs)
		if slices.ContainsFunc(out, func(o BootstrapLogin) bool { return o.Name == login.Name }) {
			errs.add(at.body.SrcRange, "use another name", "duplicate login %q", login.Name)
		}
		out = append(out, login)
	}
	for _, policy := range []string{"admin", "break-glass"} {
		if !slices.ContainsFunc(out, func(o BootstrapLogin) bool { return o.Policy == policy }) {
			errs.add(top.start("bootstrap"), "add login \"NAME\" { policy = \""+policy+"\", names = [\"NAME.people.example.net\"] }",
				"bootstrap: missing login with policy %s, which is needed once the root token is revoked", policy)
		}
	}
	return out
}

// checkNames checks patterns of DNS names in certificates. A pattern that matches every certificate is invalid.
func checkNames(at locator, name string, names []string, errs *ConfigErrors) {
	if at.has(name) && len(names) == 0 {
		errs.add(at.attribute(name), "for example [\"*.nodes.example.net\"]", "%s is empty", name)
	}
	for i, n := range names {
		if !apiName(strings.ReplaceAll(n, "*", "x"), false) || !strings.Contains(strings.TrimLeft(n, "*."), ".") || strings.Count(n, "*") > 1 {
			errs.add(at.element(name, i), "for example \"*.nodes.example.net\", with at most one * and a domain", "%s: invalid DNS name %q", name, n)
		}
	}
}

func (s *provisionerSpec) check(top, block locator, unique func(BootstrapSink, locator), errs *ConfigErrors) Provisioner {
	p := Provisioner{TTL: 24 * time.Hour, Wrap: 24 * time.Hour}
	if s == nil {
		errs.add(top.start("bootstrap"), "add provisioner { age = \"age1…\", sink \"file\" { … } }", "bootstrap: missing provisioner block")
		return p
	}
	at := block.block("provisioner")
	p.Age = s.Age
	if at.isString("age") {
		checkRecipient(at.attribute("age"), s.Age, errs)
	}
	p.Sink = checkSink(at, s.Sinks, errs)
	unique(p.Sink, at)
	checkDuration(at, "ttl", s.TTL, 5*time.Minute, 32*24*time.Hour, &p.TTL, errs)
	checkDuration(at, "wrap", s.Wrap, 5*time.Minute, 32*24*time.Hour, &p.Wrap, errs)
	return p
}

func (s *autopilotSpec) check(block locator, errs *ConfigErrors) Autopilot {
	a := Autopilot{MinQuorum: 3, DeadAfter: 24 * time.Hour}
	if s == nil {
		return a
	}
	at := block.block("autopilot")
	a.CleanupDeadServers = s.Cleanup != nil && *s.Cleanup
	if at.isString("min_quorum") {
		a.MinQuorum = checkCount(at, "min_quorum", s.MinQuorum, 3, 9, errs)
	}
	checkDuration(at, "dead_server_last_contact_threshold", s.DeadAfter, time.Minute, 365*24*time.Hour, &a.DeadAfter, errs)
	return a
}

func checkDuration(at locator, name, text string, low, high time.Duration, to *time.Duration, errs *ConfigErrors) {
	if !at.isString(name) {
		return
	}
	value, err := time.ParseDuration(text)
	if err != nil || value < low || value > high {
		errs.add(at.attribute(name), "for example \"24h\"", "%s: %q is not a duration from %s to %s", name, text, low, high)
		return
	}
	*to = value
}

// checkCount returns low if the attribute is missing or invalid.
func checkCount(at locator, name, text string, low, high int, errs *ConfigErrors) int {
	if !at.isString(name) {
		return low
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < low || n > high || strconv.Itoa(n) != text {
		errs.add(at.attribute(name), "for example \""+strconv.Itoa(low)+"\"", "%s: %q is not a number from %d to %d", name, text, low, high)
		return low
	}
	return n
}

// checkBelow checks that a path is below BootstrapDirectory: hostcheck cannot write anywhere else.
func checkBelow(at locator, name, text string, errs *ConfigErrors) {
	if path.Clean(text) != text || !strings.HasPrefix(text, BootstrapDirectory+"/") || strings.ContainsFunc(text, unprintable) {
		errs.add(at.attribute(name), "for example \""+BootstrapDirectory+"/alice/share.json\"; mount the volume there", "%s must be below %s", name, BootstrapDirectory)
	}
}

// checkReach checks that the firewall block allows the sinks.
func (b *Bootstrap) checkReach(firewall Firewall, at locator, errs *ConfigErrors) {
	if b == nil {
		return
	}
	block := at.block("bootstrap")
	if b.LockStore != nil {
		b.LockStore.checkReach(firewall, at.start("bootstrap"), block.block("lock_store"), errs)
	}
	check := func(sink BootstrapSink, at locator) {
		if address := sink.Options["address"]; address != "" {
			checkAddress(Host(address), "egress", firewall.Egress, at.block("sink").attribute("address"), errs)
		} else if sink.Type != "file" && len(firewall.Egress) == 0 {
			errs.add(at.start("sink"), "add the networks of the sink to firewall.egress (docs/cluster.md)", "%s: firewall.egress is empty", sink.Name())
		}
	}
	for i, share := range b.Shares {
		check(share.Sink, block.blocks("share").at(i))
	}
	check(b.Provisioner.Sink, block.block("provisioner"))
}
