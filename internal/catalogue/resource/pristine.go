package resource

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Pristine is a path that must be absent or empty in the image, because all nodes would share its content, such as a machine ID, a key or
// state of the build machine. A running node writes to it, so only the image is checked.
type Pristine struct {
	Path string `yaml:"path" json:"path"` // the absolute path
	// Names are patterns (path.Match) of files in the directory that must not exist; if empty, the directory must be empty.
	Names []string `yaml:"names" json:"names,omitempty"`
}

func (p *Pristine) Key() control.Key {
	return control.Key{Kind: "pristine", Name: path.Join(p.Path, strings.Join(p.Names, ","))}
}

func (p *Pristine) Validate() error {
	var r require
	r.that(absolute(p.Path) && p.Path != "/", "path %q is not an absolute, clean path", p.Path)
	for _, n := range p.Names {
		_, err := path.Match(n, "")
		r.that(err == nil && n != "" && !strings.Contains(n, "/"), "name %q is not a valid pattern for a file name", n)
	}
	return r.err()
}

func (p *Pristine) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (p *Pristine) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	o := onDisk(p.Key())
	if stage.Runs() {
		o.add(p.Path, "empty in the image", CheckedAtBake, control.NotApplicable, nil)
		return o.out
	}
	info, err := h.Stat(p.Path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		o.check(p.Path, nothing, "absent", true)
	case err != nil:
		o.unknown(p.Path, nothing, err)
	case info.Mode.IsDir():
		p.verifyDirectory(o, h)
	case info.Mode.IsRegular() && info.Size == 0:
		o.check(p.Path, nothing, "an empty file", true)
	default:
		o.check(p.Path, nothing, "a file with content", false)
	}
	return o.out
}

func (p *Pristine) verifyDirectory(o *observe, h host.Host) {
	names, err := h.ReadDir(p.Path)
	if err != nil {
		o.unknown(p.Path, nothing, err)
		return
	}
	if len(p.Names) > 0 {
		names = slices.DeleteFunc(slices.Clone(names), func(n string) bool { return !matchesAny(p.Names, n) })
	}
	o.check(p.Path, nothing, joined(names, nothing), len(names) == 0)
}
