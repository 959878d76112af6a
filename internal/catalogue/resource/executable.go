package resource

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Executable is the program of a unit's main process: the file at Path, not deleted or replaced, and with the expected digest if the
// baseline contains one. In an image the digest of the file is checked, on a node that of the running executable. Before the process
// runs, a node does not read the file, because it is large and the gate must be fast. It never reads a file whose digest
// the bake has checked and dm-verity protects.
type Executable struct {
	Unit   string `yaml:"unit" json:"unit"`               // the name of the service
	Path   string `yaml:"path" json:"path"`               // the absolute path of the program
	SHA256 string `yaml:"sha256" json:"sha256,omitempty"` // the digest in hex; if empty, it is not checked
}

var sha256Hex = lazy.Regexp(`^[0-9a-f]{64}$`)

func (e *Executable) Key() control.Key { return control.Key{Kind: "executable", Name: e.Unit} }

func (e *Executable) Validate() error {
	var r require
	r.that(strings.HasSuffix(e.Unit, ".service"), "unit %q is not a service", e.Unit)
	r.that(absolute(e.Path), "path %q is not an absolute, clean path", e.Path)
	r.that(e.SHA256 == "" || sha256Hex().MatchString(e.SHA256), "sha256 %q is not 64 lower-case hex digits", e.SHA256)
	return r.err()
}

// Render adds nothing: the program is installed when the image is baked.
func (e *Executable) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

const noDigest = "not checked: the baseline contains no digest of the program"

func (e *Executable) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return e.verifyTree(h)
	}
	o := effective(e.Key())
	pid, ok := mainProcess(ctx, o, h, e.Unit)
	if !ok {
		return o.out
	}
	source := fmt.Sprintf("/proc/%d/exe", pid)
	exe, err := h.Executable(pid)
	if err != nil {
		o.unknown(source, e.Path, err)
		return o.out
	}
	o.equal(source, e.Path, exe.Path)
	got := "the file at " + e.Path
	switch {
	case exe.Deleted:
		got = "a deleted file"
	case !exe.OnDisk:
		got = "another file"
	}
	o.equal(source+" inode", "the file at "+e.Path, got)
	if e.SHA256 == "" {
		return append(o.out, e.undigested()...)
	}
	sum, err := h.ExecutableDigest(pid)
	if err != nil {
		o.unknown(source+" SHA-256", e.SHA256, err)
		return o.out
	}
	o.equal(source+" SHA-256", e.SHA256, sum)
	return o.out
}

func (e *Executable) verifyTree(h host.Host) []control.Observation {
	o := onDisk(e.Key())
	if e.SHA256 == "" {
		return e.undigested()
	}
	if !atRest(h) {
		return nil // a node on which the process does not run yet
	}
	sum, err := h.Digest(e.Path)
	if err != nil {
		o.missing(e.Path+" SHA-256", e.SHA256, err)
		return o.out
	}
	o.equal(e.Path+" SHA-256", e.SHA256, sum)
	return o.out
}

// undigested records that the digest is not checked.
func (e *Executable) undigested() []control.Observation {
	o := onDisk(e.Key())
	o.add(e.Path+" SHA-256", "", noDigest, control.NotApplicable, nil)
	return o.out
}
