package resource

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// HomeTraces requires that files such as shell histories and credentials are in no home directory: in none of /etc/passwd, not in
// /root, and not below /home, where directories of deleted accounts may remain.
type HomeTraces struct {
	Name  string   `yaml:"name" json:"name"`   // a name for the group of files, such as "credentials"
	Files []string `yaml:"files" json:"files"` // the paths, relative to the home directory
}

func (t *HomeTraces) Key() control.Key { return control.Key{Kind: "home_traces", Name: t.Name} }

func (t *HomeTraces) Validate() error {
	var r require
	r.that(slugName().MatchString(t.Name), "name %q is not a slug", t.Name)
	r.that(len(t.Files) > 0, "no files")
	for _, f := range t.Files {
		r.that(f != "" && !path.IsAbs(f) && path.Clean(f) == f && !strings.HasPrefix(f, ".."), "file %q is not a path inside a home directory", f)
	}
	return r.err()
}

func (t *HomeTraces) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Verify checks images and running nodes.
func (t *HomeTraces) Verify(_ context.Context, h host.Host, _ control.Stage) []control.Observation {
	o := onDisk(t.Key())
	want := "no " + strings.Join(t.Files, ", ")
	homes, err := homesOf(h)
	if err != nil {
		o.missing("/etc/passwd", "readable", err)
		return o.out
	}
	var found []string
	for _, home := range homes {
		if _, err := h.Stat(home); errors.Is(err, fs.ErrNotExist) {
			continue // the home directory of many system accounts does not exist
		} else if err != nil {
			o.unknown(home, want, err)
			continue
		}
		for _, f := range t.Files {
			switch _, err := h.Lstat(path.Join(home, f)); {
			case err == nil:
				found = append(found, path.Join(home, f))
			case absentPath(err):
			default:
				o.unknown(path.Join(home, f), want, err)
			}
		}
	}
	o.check("home directories", want, joined(found, "none"), len(found) == 0)
	return o.out
}

// absentPath also recognises a path below a regular file.
func absentPath(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || strings.HasSuffix(err.Error(), "not a directory")
}

// homesOf lists the home directories in /etc/passwd, /root and the directories in /home.
func homesOf(h host.Host) ([]string, error) {
	passwd, err := h.ReadFile("/etc/passwd")
	if err != nil {
		return nil, err
	}
	accounts, err := parseColonFile(string(passwd), 7)
	if err != nil {
		return nil, err
	}
	homes := map[string]bool{"/root": true}
	for _, f := range accounts {
		if path.IsAbs(f[5]) {
			homes[path.Clean(f[5])] = true
		}
	}
	names, err := h.ReadDir("/home")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, name := range names {
		homes["/home/"+name] = true
	}
	return slices.Sorted(maps.Keys(homes)), nil
}
