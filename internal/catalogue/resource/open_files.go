package resource

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// OpenFiles requires that only the processes of one unit have files in a directory open. Files that are mapped into memory but closed
// are not found: this would require reading the maps of every process.
type OpenFiles struct {
	Directory string `yaml:"directory" json:"directory"` // the absolute path of the directory
	Unit      string `yaml:"unit" json:"unit"`           // the service that may have files in it open
	// Helpers are further services that may. A template (name@.service) stands for all its instances.
	Helpers []string `yaml:"helpers" json:"helpers,omitempty"`
}

func (f *OpenFiles) Key() control.Key { return control.Key{Kind: "open_files", Name: f.Directory} }

func (f *OpenFiles) Validate() error {
	var r require
	r.that(absolute(f.Directory) && f.Directory != "/", "directory %q is not an absolute, clean path", f.Directory)
	r.that(strings.HasSuffix(f.Unit, ".service"), "unit %q is not a service", f.Unit)
	return r.err()
}

func (f *OpenFiles) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (f *OpenFiles) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(f.Key())
	source, want := "/proc/*/fd below "+f.Directory, "open only in "+f.Unit
	files, err := h.OpenFiles(f.Directory)
	if err != nil {
		o.unknown(source, want, err)
		return o.out
	}
	var others []string
	for _, file := range files {
		switch {
		case f.allows(unitOf(file.ControlGroup)):
		case file.Unreadable != "":
			o.unknown(fmt.Sprintf("/proc/%d/fd", file.PID), want, errors.New(file.Unreadable))
		default:
			others = append(others, fmt.Sprintf("%s in process %d (%s)", file.Path, file.PID, file.Name))
		}
	}
	o.check(source, want, joined(others, want), len(others) == 0)
	return o.out
}

func (f *OpenFiles) allows(unit string) bool {
	name, _, isInstance := strings.Cut(unit, "@")
	isHelper := slices.Contains(f.Helpers, unit) || isInstance && slices.Contains(f.Helpers, name+"@"+path.Ext(unit))
	return unit == f.Unit || isHelper
}

// unitOf returns the unit of a control group: the first element of the path that is not a slice. Control groups below it belong to the
// same unit. It returns "" if the path contains no unit.
func unitOf(group string) string {
	for part := range strings.SplitSeq(strings.Trim(group, "/"), "/") {
		switch path.Ext(part) {
		case ".slice":
		case ".service", ".scope", ".socket", ".mount", ".swap":
			return part
		default:
			return ""
		}
	}
	return ""
}
