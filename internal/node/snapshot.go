package node

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
)

// SnapshotDirectory is for snapshots on the node itself. A volume may be mounted there.
const SnapshotDirectory = "/var/lib/hostcheck/snapshots"

// CredentialSnapshotToken is a server token that can only read snapshots.
const CredentialSnapshotToken = "strongroom.snapshot.token"

// SnapshotCredentialNames are the credentials of hostcheck-snapshot.service beside those of TLS. The only other unit that loads them is
// hostcheck-bootstrap.service, for the first snapshot. The agent listens on the network, so it can neither read nor delete snapshots.
var SnapshotCredentialNames = []string{CredentialSnapshotToken, "strongroom.snapshot.access", "strongroom.snapshot.secret", "strongroom.snapshot.session"}

// Snapshot is the backup of the cluster. It contains no secrets.
type Snapshot struct {
	Recipients []string       `json:"recipients"`      // age public keys: each can decrypt an archive alone
	Every      time.Duration  `json:"every"`           // maximum age of the newest archive in a sink
	KeepFor    time.Duration  `json:"keep_for"`        // maximum age of an archive
	KeepLeast  int            `json:"keep_least"`      // number of newest verified archives that are kept regardless of age; 1 or more
	KeepMost   int            `json:"keep_most"`       // maximum number of archives; 0: unlimited
	Role       string         `json:"role"`            // for the login with the agent's auth method, if node.hcl has an auth block
	Token      Reference      `json:"token"`           // instead of a login
	Sinks      []SnapshotSink `json:"sinks,omitempty"` // in the order of the file
}

// SnapshotSink is a destination of archives.
type SnapshotSink struct {
	Type       string               `json:"type"` // "file", or the label of a cloud's object store
	Options    map[string]string    `json:"options,omitempty"`
	References map[string]Reference `json:"references,omitempty"` // credentials
	// Server is the host in the endpoint if another sink has the same bucket elsewhere.
	Server string `json:"server,omitempty"`
}

type snapshotSpec struct {
	Recipients []string   `hcl:"recipients"`
	Every      string     `hcl:"every,optional"`
	KeepFor    string     `hcl:"keep_for,optional"`
	KeepLeast  string     `hcl:"keep_least,optional"`
	KeepMost   string     `hcl:"keep_most,optional"`
	Role       string     `hcl:"role,optional"`
	Token      string     `hcl:"token,optional"`
	Sinks      []sinkSpec `hcl:"sink,block"`
}

type sinkSpec struct {
	Type string   `hcl:"type,label"`
	Rest struct{} `hcl:",remain"`
}

// sinkType is a supported kind of sink.
type sinkType struct {
	name    string
	options []option
}

// sinkTypes returns the supported sinks. The first one is not shared among nodes.
func sinkTypes() []sinkType {
	types := []sinkType{{"file", []option{{name: "directory", usual: SnapshotDirectory}}}}
	for _, store := range all.Providers().ObjectStores() {
		types = append(types, sinkType{store.Label, optionsOf(store.Block)})
	}
	return types
}

// check returns nil without the block.
func (s *snapshotSpec) check(at locator, errs *ConfigErrors) *Snapshot {
	if s == nil {
		return nil
	}
	block := at.block("snapshot")
	checkRecipients(block, s.Recipients, errs)
	out := &Snapshot{
		Recipients: s.Recipients, Role: "strongroom-snapshot", Token: "credential:" + CredentialSnapshotToken,
		Every: 6 * time.Hour, KeepFor: 30 * 24 * time.Hour, KeepLeast: 7,
	}
	const tenYears = 10 * 365 * 24 * time.Hour
	checkDuration(block, "every", s.Every, 15*time.Minute, tenYears, &out.Every, errs)
	checkDuration(block, "keep_for", s.KeepFor, time.Hour, tenYears, &out.KeepFor, errs)
	for _, n := range []struct {
		name, text string
		to         *int
	}{{"keep_least", s.KeepLeast, &out.KeepLeast}, {"keep_most", s.KeepMost, &out.KeepMost}} {
		if !block.isString(n.name) {
			continue
		}
		value, err := strconv.Atoi(n.text)
		if err != nil || value < 1 || value > 10000 {
			errs.add(block.attribute(n.name), "for example \"7\"; the last verified one is always kept", "%s: %q is not a number from 1 to 10000", n.name, n.text)
			continue
		}
		*n.to = value
	}
	if out.KeepMost > 0 && out.KeepMost < out.KeepLeast {
		errs.add(block.attribute("keep_most"), "increase it, or reduce keep_least (default 7)", "keep_most is less than keep_least")
	}
	if block.isString("role") {
		if !apiName(s.Role, false) {
			errs.add(block.attribute("role"), "use letters, digits, dots, dashes and underscores", "role: invalid name %q", s.Role)
		}
		out.Role = s.Role
	}
	if block.isString("token") {
		r, problem, hint := parseReference(s.Token, SnapshotCredentialNames)
		if problem != "" {
			errs.add(block.attribute("token"), hint, "token %s", problem)
		}
		out.Token = r
	}
	out.Sinks = checkSinks(at, block, errs)
	return out
}

func checkSinks(at, snapshot locator, errs *ConfigErrors) []SnapshotSink {
	var out []SnapshotSink
	blocks := snapshot.blocks("sink")
	if len(blocks) == 0 {
		errs.add(at.start("snapshot"), "add sink \"s3\" { … } or sink \"file\" { }", "snapshot: missing sink block")
	}
	for _, block := range blocks {
		if len(block.labels) != 1 {
			continue // reported by the decoder
		}
		sink, ok := storeOf("sink", block, sinkTypes(), errs)
		if !ok {
			continue
		}
		if slices.ContainsFunc(out, func(o SnapshotSink) bool { return o.Name() == sink.Name() && o.server() == sink.server() }) {
			errs.add(block.label0(), "remove one of them", "duplicate sink %s", sink.Name())
		}
		out = append(out, sink)
	}
	names := map[string]int{}
	for _, s := range out {
		names[s.Name()]++
	}
	for i, s := range out {
		if names[s.Name()] > 1 {
			out[i].Server = s.server()
		}
	}
	return out
}

// server returns the endpoint without its scheme; "" is the provider's own.
func (s SnapshotSink) server() string {
	return strings.TrimSuffix(strings.TrimPrefix(s.Options["endpoint"], "https://"), "/")
}

// storeOf parses a block whose label is one of these types.
func storeOf(what string, block labelled, types []sinkType, errs *ConfigErrors) (SnapshotSink, bool) {
	var names []string
	for _, t := range types {
		if names = append(names, t.name); t.name != block.labels[0] {
			continue
		}
		v := parseOptions(what+" "+t.name, block.locator, t.options, errs)
		sink := SnapshotSink{Type: t.name, Options: v.text, References: v.references}
		sink.check(block.locator, errs)
		return sink, true
	}
	errs.add(block.label0(), "use one of "+strings.Join(names, ", "), "unsupported %s %q", what, block.labels[0])
	return SnapshotSink{}, false
}

// check validates options together, and those with a format of their own.
func (s SnapshotSink) check(block locator, errs *ConfigErrors) {
	o := s.Options
	if p := o["prefix"]; p != "" && (!apiName(strings.TrimSuffix(p, "/"), true) || !strings.HasSuffix(p, "/")) {
		errs.add(block.attribute("prefix"), "for example \"vault/prod-eu1/\"", "prefix: %q is not a path with a trailing slash", p)
	}
	if store := all.Providers().ObjectStores().Find(s.Type); store != nil {
		checkWithCloud(block, store.Block, s.AllOptions(), errs)
		return
	}
	d := o["directory"]
	if path.Clean(d) != d || d != SnapshotDirectory && !strings.HasPrefix(d, SnapshotDirectory+"/") {
		errs.add(block.attribute("directory"), "mount the volume there: hostcheck cannot write anywhere else", "directory must be %s or below it", SnapshotDirectory)
	}
}

// AllOptions returns the options together with the references, as the store's provider expects them.
func (s SnapshotSink) AllOptions() cloud.Options {
	o := cloud.Options{}
	maps.Copy(o, s.Options)
	for key, reference := range s.References {
		o[key] = string(reference)
	}
	return o
}

// Name identifies the sink in metrics and messages.
func (s SnapshotSink) Name() string {
	place := []string{s.Options["directory"]}
	if store := all.Providers().ObjectStores().Find(s.Type); store != nil {
		place = store.Place(s.Options)
	}
	if s.Server != "" {
		place = append([]string{s.Server}, place...)
	}
	return s.Type + ":" + strings.Join(place, "/")
}
