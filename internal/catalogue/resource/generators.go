package resource

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Generators is the complete list of systemd generators that may run. A generator is a program that writes units, or the environment of all of
// them, at every boot, so that what they start is not in the image. The directories for the administrator's own may only mask others.
type Generators struct {
	// Allow lists patterns (path.Match) of file names in /usr/lib/systemd/system-generators, and paths. The generators that the baseline contains
	// are added.
	Allow []string `yaml:"allow" json:"allow"`
}

// generatorDirs are searched by priority: a file replaces those of the same name in later directories.
var generatorDirs = []string{"/etc/systemd/", "/usr/local/lib/systemd/", "/usr/lib/systemd/"}

var generatorKinds = []string{"system-generators", "system-environment-generators"}

func (g *Generators) Key() control.Key { return control.Key{Kind: "generators", Name: "exact"} }

func (g *Generators) Validate() error {
	var r require
	r.that(len(g.Allow) > 0, "allow is empty")
	for _, n := range g.Allow {
		_, err := path.Match(n, "")
		r.that(err == nil && n != "" || absolute(n), "%q is not a valid pattern for a file name", n)
	}
	return r.err()
}

func (g *Generators) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Complete implements control.Completer.
func (g *Generators) Complete(files []overlay.Fragment) control.Resource {
	complete := Generators{Allow: slices.Clone(g.Allow)}
	for _, f := range files {
		dir, kind := path.Split(path.Dir(f.Path))
		if slices.Contains(generatorDirs, dir) && slices.Contains(generatorKinds, kind) && f.Target != "/dev/null" {
			complete.Allow = append(complete.Allow, f.Path)
		}
	}
	return &complete
}

func (g *Generators) Verify(_ context.Context, h host.Host, _ control.Stage) []control.Observation {
	o := onDisk(g.Key())
	const source, want = "systemd/system-generators", "only allowed generators"
	var others []string
	for _, kind := range generatorKinds {
		found, err := g.others(h, kind)
		if err != nil {
			o.unknown(source, want, err)
			return o.out
		}
		others = append(others, found...)
	}
	o.check(source, want, joined(others, want), len(others) == 0)
	return o.out
}

// others lists the generators of a kind that are not allowed.
func (g *Generators) others(h host.Host, kind string) ([]string, error) {
	seen := map[string]bool{}
	var others []string
	for i, dir := range generatorDirs {
		names, err := h.ReadDir(dir + kind)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if seen[name] {
				continue
			}
			seen[name] = true
			p := path.Join(dir, kind, name)
			info, err := h.Lstat(p)
			if err != nil {
				return nil, err
			}
			if info.Target != "/dev/null" && !slices.Contains(g.Allow, p) && (i < len(generatorDirs)-1 || !matchesAny(g.Allow, name)) {
				others = append(others, p)
			}
		}
	}
	return others, nil
}
