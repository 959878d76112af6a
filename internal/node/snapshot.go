package node

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// SnapshotDirectory is for snapshots on the node itself. A volume may be mounted there.
const SnapshotDirectory = "/var/lib/hostcheck/snapshots"

// Snapshot is the backup of the cluster. It contains no secrets.
type Snapshot struct {
	// Recipients are age public keys. Each can decrypt an archive alone.
	Recipients []string `json:"recipients" hcl:"recipients" min:"1" format:"age key"`
	// Every is the maximum age of the newest archive in a sink, and KeepFor the maximum age of any archive.
	Every   time.Duration `json:"every" hcl:"every,optional" min:"15m" max:"3650d" default:"6h"`
	KeepFor time.Duration `json:"keep_for" hcl:"keep_for,optional" min:"1h" max:"3650d" default:"30d"`
	// KeepLeast of the newest verified archives are kept whatever their age. KeepMost is 0 if their number is
	// unlimited.
	KeepLeast int `json:"keep_least" hcl:"keep_least,optional" min:"1" max:"10000" default:"7"`
	KeepMost  int `json:"keep_most" hcl:"keep_most,optional" min:"1" max:"10000"`
	// KeepAuditFor is how long the pieces of the audit log are kept.
	KeepAuditFor time.Duration `json:"keep_audit_for" hcl:"keep_audit_for,optional" min:"1d" max:"3650d" default:"365d"`
	// Role is for the login if node.hcl has an auth block. Otherwise Token is used.
	Role  string         `json:"role" hcl:"role,optional" format:"name" default:"strongroom-snapshot"`
	Token Reference      `json:"token" hcl:"token,optional" format:"snapshot secret" default:"credential:strongroom.snapshot.token"`
	Sinks []SnapshotSink `json:"sinks,omitempty" hcl:"sink,block" min:"1" kinds:"snapshot sink"`
}

// DefaultKeepAuditFor is for a program that cannot read node.hcl.
func DefaultKeepAuditFor() time.Duration { return hclfile.DefaultDuration[Snapshot]("KeepAuditFor") }

// ObjectStores returns the sinks that outlive the node.
func (s Snapshot) ObjectStores() []SnapshotSink {
	return slices.DeleteFunc(slices.Clone(s.Sinks), func(sink SnapshotSink) bool { return sink.Type == "file" })
}

// SnapshotSink is a destination of archives.
type SnapshotSink struct {
	Type       string               `json:"type" hcl:"type,label"` // "file", or the label of a cloud's object store
	Options    map[string]string    `json:"options,omitempty" hcl:",remain"`
	References map[string]Reference `json:"references,omitempty"` // the options that refer to secrets
	// Server is the host in the endpoint if another sink has the same bucket elsewhere.
	Server string `json:"server,omitempty"`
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

// AllOptions returns the options together with the references, as the store's provider expects them.
func (s SnapshotSink) AllOptions() cloud.Options {
	o := cloud.Options{}
	maps.Copy(o, s.Options)
	for key, reference := range s.References {
		o[key] = string(reference)
	}
	return o
}

// server returns the endpoint without its scheme, or "" for the provider's own.
func (s SnapshotSink) server() string {
	return strings.TrimSuffix(strings.TrimPrefix(s.Options["endpoint"], "https://"), "/")
}

// ErrNoSnapshotBlock means that a node.hcl sets up no backups.
var ErrNoSnapshotBlock = errors.New("found no snapshot block")

// ParseSnapshot returns the snapshot block of a node.hcl. It ignores mistakes elsewhere, so it needs no image.
func ParseSnapshot(name string, src []byte) (*Snapshot, error) {
	c := &Config{}
	file := hclfile.Decode(name, src, Schema(ImageOf("vault", nil)), c)
	if c.Snapshot == nil {
		return nil, errors.Join(fmt.Errorf("%w in %s", ErrNoSnapshotBlock, name), file.Err())
	}
	at := file.Block("snapshot")
	ifValid(at, c.Snapshot.check)
	if !at.Valid() {
		return nil, errors.Join(fmt.Errorf("the snapshot block of %s is invalid", name), file.Err())
	}
	return c.Snapshot, nil
}

func snapshotSinkKinds() []hclfile.Schema {
	file := kind("file",
		hclfile.Key{Name: "directory", Default: SnapshotDirectory, Format: snapshotDirectory},
		hclfile.Key{Name: "make_room", Type: hclfile.Bool})
	return append([]hclfile.Schema{file}, objectStoreKinds()...)
}

func objectStoreKinds() []hclfile.Schema {
	var kinds []hclfile.Schema
	for _, store := range all.Providers().ObjectStores() {
		k := cloudKind(store.Block, nil)
		k.Keys = append(k.Keys, hclfile.Key{Name: storeCAKey, Format: certificatesInPEM})
		kinds = append(kinds, k)
	}
	return kinds
}

// storeCAKey contains the certificates themselves, and no reference, because a workstation needs them too: on the day of a
// restore, it has node.hcl, but none of a node's credentials and files.
const storeCAKey = "ca_pem"

// CA returns the further CA certificates of an object store in PEM. It may be empty.
func (s SnapshotSink) CA() []byte { return []byte(s.Options[storeCAKey]) }

func certificatesInPEM(key, text string) (string, error) {
	cas, err := certificates.Parse([]byte(text))
	if err != nil {
		problem, hint := hints.Line(err), hints.Of(err)
		return invalid(cmp.Or(hint, "write the certificates themselves, between the lines "+key+" = <<-EOT and EOT"), "%s: %s", key, problem)
	}
	return string(certificates.Encode(cas)), nil
}

func snapshotDirectory(key, text string) (string, error) {
	text = strings.TrimSuffix(text, "/")
	if path.Clean(text) != text || !strings.HasPrefix(text+"/", SnapshotDirectory+"/") {
		return invalid("mount the volume there: hostcheck cannot write anywhere else",
			"%s must be %s or below it", key, SnapshotDirectory)
	}
	return line(key, text)
}

func (s *Snapshot) check(at *hclfile.Block) {
	checkUnique(at, "recipients", s.Recipients)
	if s.KeepMost > 0 && s.KeepMost < s.KeepLeast {
		at.Fail(at.Key("keep_most"), "increase it, or reduce keep_least (default 7)", "keep_most is less than keep_least")
	}
	uses := map[string]int{}
	for i, block := range at.Blocks("sink") {
		sink := &s.Sinks[i]
		sink.check(block)
		same := func(other SnapshotSink) bool { return other.Name() == sink.Name() && other.server() == sink.server() }
		if slices.ContainsFunc(s.Sinks[:i], same) {
			block.Fail(block.Start(), "remove one of them", "duplicate sink %s", sink.Name())
		}
		uses[sink.Name()]++
	}
	for i, sink := range s.Sinks {
		if uses[sink.Name()] > 1 {
			s.Sinks[i].Server = sink.server()
		}
	}
}

// check also moves the references from Options to References.
func (s *SnapshotSink) check(at *hclfile.Block) {
	store := all.Providers().ObjectStores().Find(s.Type)
	if store == nil {
		return
	}
	if p := s.Options["prefix"]; p != "" && (!strings.HasSuffix(p, "/") || !names.IsPath(strings.TrimSuffix(p, "/"))) {
		at.Fail(at.Key("prefix"), `for example "vault/prod-eu1/"`, "prefix: %q is not a path with a trailing slash", p)
	}
	checkWithCloud(at, store.Block, s.Options)
	s.References = map[string]Reference{}
	for _, k := range store.Keys {
		if k.Kind == cloud.SecretKey && at.Has(k.Name) {
			s.References[k.Name] = Reference(take(s.Options, k.Name))
		}
	}
}
