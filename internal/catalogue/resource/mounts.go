package resource

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Mounts is a rule for all mounts of a node, or for some of them. Points and Writable select the mounts; the other fields are
// requirements for each.
type Mounts struct {
	Name     string   `yaml:"name" json:"name"`                   // a name for the rule, such as "writable-known"
	Points   []string `yaml:"points" json:"points,omitempty"`     // mount points that must exist; empty selects all
	Writable bool     `yaml:"writable" json:"writable,omitempty"` // selects only writable mounts

	Only      []string `yaml:"only" json:"only,omitempty"`           // patterns of the allowed mount points
	Options   []string `yaml:"options" json:"options,omitempty"`     // required mount options
	Except    []string `yaml:"except" json:"except,omitempty"`       // mount points that need not have those options
	Apart     bool     `yaml:"apart" json:"apart,omitempty"`         // requires a different device for each mount
	Encrypted bool     `yaml:"encrypted" json:"encrypted,omitempty"` // requires a LUKS device for each mount
}

func (m *Mounts) Key() control.Key { return control.Key{Kind: "mounts", Name: m.Name} }

func (m *Mounts) Validate() error {
	var r require
	r.that(groupName().MatchString(m.Name), "name %q: only lower-case letters, digits and hyphens are allowed", m.Name)
	for _, p := range slices.Concat(m.Points, m.Only, m.Except) {
		r.that(absolute(p), "path %q is not an absolute, clean path", p)
		_, err := path.Match(p, "")
		r.that(err == nil, "path %q is not a valid pattern", p)
	}
	for _, o := range m.Options {
		r.that(o != "" && !strings.ContainsAny(o, ", \n"), "option %q is not a single mount option", o)
	}
	r.that(len(m.Only) > 0 || len(m.Options) > 0 || m.Apart || m.Encrypted, "set only, options, apart or encrypted")
	r.that(len(m.Points) > 0 || m.Writable, "set points or writable to select mounts")
	r.that(len(m.Except) == 0 || len(m.Options) > 0, "except requires options")
	r.that(!(m.Apart || m.Encrypted) || len(m.Points) > 0, "apart and encrypted require points")
	return r.err()
}

// Render adds nothing: other resources and systemd create the mounts.
func (m *Mounts) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (m *Mounts) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return m.verifyFiles(h)
	}
	o := effective(m.Key())
	const source = "/proc/1/mountinfo"
	all, err := h.Mounts()
	if err != nil {
		o.unknown(source, "readable", err)
		return o.out
	}
	chosen, absent := m.choose(all)
	if len(absent) > 0 {
		o.check(source, strings.Join(m.Points, ", ")+" mounted", "not a mount point: "+strings.Join(absent, ", "), false)
	}
	if len(m.Only) > 0 {
		o.none(source, "only "+strings.Join(m.Only, ", "), strings.Join(pointsOf(chosen, func(mt host.Mount) bool {
			return !matchesAny(m.Only, mt.Point)
		}), ", "))
	}
	if len(m.Options) > 0 {
		o.none(source, strings.Join(m.Options, ",")+" for all", strings.Join(pointsOf(chosen, func(mt host.Mount) bool {
			return !slices.Contains(m.Except, mt.Point) && slices.ContainsFunc(m.Options, func(want string) bool { return !slices.Contains(mt.Options, want) })
		}), ", "))
	}
	if m.Apart {
		m.verifyApart(o, source, chosen)
	}
	if m.Encrypted {
		for _, mt := range chosen {
			o.deviceMapper(h, mt, "CRYPT-LUKS", fmt.Sprintf("%s is on %s, which is not encrypted", mt.Point, mt.Source))
		}
	}
	return o.out
}

// choose returns the selected mounts, and the mount points on which nothing is mounted. If several file systems are mounted on one
// mount point, only the last is visible. A rule for all mounts includes the hidden ones, which an unmount would make visible.
func (m *Mounts) choose(all []host.Mount) (chosen []host.Mount, absent []string) {
	if len(m.Points) == 0 {
		return slices.DeleteFunc(slices.Clone(all), func(mt host.Mount) bool { return m.Writable && !slices.Contains(mt.Options, "rw") }), nil
	}
	for _, p := range m.Points {
		found := false
		for _, mt := range slices.Backward(all) {
			if mt.Point == p {
				found = true
				if !m.Writable || slices.Contains(mt.Options, "rw") {
					chosen = append(chosen, mt)
				}
				break
			}
		}
		if !found {
			absent = append(absent, p)
		}
	}
	return chosen, absent
}

func pointsOf(mounts []host.Mount, which func(host.Mount) bool) []string {
	var out []string
	for _, mt := range mounts {
		if which(mt) {
			out = append(out, mt.Point+" ("+strings.Join(mt.Options, ",")+")")
		}
	}
	return out
}

func (m *Mounts) verifyApart(o *observe, source string, chosen []host.Mount) {
	on := map[string][]string{}
	for _, mt := range chosen {
		on[mt.Device] = append(on[mt.Device], mt.Point)
	}
	var shared []string
	for _, mt := range chosen { // in the order of the mounts
		if points := on[mt.Device]; len(points) > 1 && points[0] == mt.Point {
			shared = append(shared, mt.Device+": "+strings.Join(points, " and "))
		}
	}
	o.none(source, "different devices", strings.Join(shared, ", "))
}
