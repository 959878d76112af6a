package resource

import (
	"context"
	"errors"
	"io/fs"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Absent is a path that must not exist, such as a daemon, a tool or a key. It is not deleted; instead the image fails at
// stage image.
type Absent struct {
	Path string `yaml:"path" json:"path"` // the absolute path
}

func (a *Absent) Key() control.Key { return control.Key{Kind: "absent", Name: a.Path} }

func (a *Absent) Validate() error {
	var r require
	r.that(absolute(a.Path) && a.Path != "/", "path %q is not absolute and clean", a.Path)
	return r.err()
}

func (a *Absent) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (a *Absent) Verify(_ context.Context, h host.Host, _ control.Stage) []control.Observation {
	o := onDisk(a.Key())
	switch _, err := h.Lstat(a.Path); {
	case err == nil:
		o.check(a.Path, "absent", "present", false)
	case errors.Is(err, fs.ErrNotExist):
		o.check(a.Path, "absent", "absent", true)
	default:
		o.unknown(a.Path, "absent", err)
	}
	return o.out
}
