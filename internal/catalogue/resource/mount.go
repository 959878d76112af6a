package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Mount is a mount point with its required mount options. With What it is also rendered as a mount unit; without it, only the state is
// checked, and the kernel, systemd or a generator mounts it.
type Mount struct {
	Point   string   `yaml:"point" json:"point"`               // the mount point
	What    string   `yaml:"what" json:"what,omitempty"`       // the source, such as "/dev/disk/by-partlabel/vault"
	FSType  string   `yaml:"fstype" json:"fstype,omitempty"`   // the type of the file system
	Options []string `yaml:"options" json:"options,omitempty"` // required mount options
	// Verity requires a dm-verity device.
	Verity bool `yaml:"verity" json:"verity,omitempty"`
	// Bind renders a bind mount of the directory What, which is created if it does not exist.
	Bind bool `yaml:"bind" json:"bind,omitempty"`
	// After lists units that must have finished first, such as the one that creates the file system.
	After []string `yaml:"after" json:"after,omitempty"`
	// Requires lists units that create the device late during the boot, such as the one that unlocks an encrypted partition. The mount
	// is then not part of local-fs.target, which is reached earlier.
	Requires []string `yaml:"requires" json:"requires,omitempty"`
	// Settings are mount options that are rendered but not checked, because the kernel shows them differently (size=, mode=).
	Settings []string `yaml:"settings" json:"settings,omitempty"`
}

func (m *Mount) Key() control.Key { return control.Key{Kind: "mount", Name: m.Point} }

func (m *Mount) Validate() error {
	var r require
	r.that(absolute(m.Point), "point %q is not an absolute, clean path", m.Point)
	r.that(m.What == "" || m.Point != "/" && !strings.Contains(m.Point, "-"), "point %q: a mount unit is not supported for / or a path with a dash", m.Point)
	r.that(!strings.ContainsAny(m.What+m.FSType, " \t\n"), "what %q or fstype %q contains white space", m.What, m.FSType)
	r.that(m.What == "" || (m.FSType != "") != m.Bind, "what %q requires either fstype or bind", m.What)
	r.that(!m.Bind || absolute(m.What), "bind requires what, an absolute path")
	r.that(m.What != "" || len(m.After) == 0, "after requires what")
	r.that(m.What != "" || len(m.Settings) == 0, "settings requires what")
	r.that(m.What != "" || len(m.Requires) == 0, "requires needs what")
	r.that(len(m.After) == 0 || len(m.Requires) == 0, "after and requires cannot be combined: requires includes the ordering")
	for _, a := range m.After {
		r.that(unitName().MatchString(a), "after %q is not a unit name with a suffix", a)
	}
	for _, u := range m.Requires {
		r.that(unitName().MatchString(u), "requires %q is not a unit name with a suffix", u)
	}
	for _, o := range slices.Concat(m.Options, m.Settings) {
		r.that(o != "" && !strings.ContainsAny(o, ", \n"), "option %q is not a single mount option", o)
	}
	r.that(len(m.Options) > 0 || m.Verity || m.FSType != "", "%s: set options, verity or fstype", m.Point)
	return r.err()
}

// unit returns the name of the mount unit. Validate excludes paths that need more escaping.
func (m *Mount) unit() string {
	return strings.ReplaceAll(strings.Trim(m.Point, "/"), "/", "-") + ".mount"
}

func (m *Mount) Render(control.Profile) ([]overlay.Fragment, error) {
	if m.What == "" {
		return nil, nil
	}
	var b strings.Builder
	wants := "local-fs.target.requires/"
	fmt.Fprintf(&b, "[Unit]\nDescription=%s of the node\n", m.Point)
	if len(m.Requires) > 0 {
		wants = "multi-user.target.wants/"
		b.WriteString("DefaultDependencies=no\nConflicts=umount.target\nBefore=umount.target\n")
	} else {
		b.WriteString("Before=local-fs.target\n")
	}
	for _, a := range m.After {
		fmt.Fprintf(&b, "After=%s\n", a)
	}
	for _, u := range m.Requires {
		fmt.Fprintf(&b, "Requires=%s\nAfter=%s\n", u, u)
	}
	fstype, options := m.FSType, slices.Concat(m.Options, m.Settings)
	if m.Bind {
		fstype, options = "none", append([]string{"bind"}, options...)
	}
	fmt.Fprintf(&b, "\n[Mount]\nWhat=%s\nWhere=%s\nType=%s\nOptions=%s\n", m.What, m.Point, fstype, strings.Join(options, ","))
	return []overlay.Fragment{
		overlay.File("/usr/lib/systemd/system/"+m.unit(), b.String()),
		overlay.Symlink("/usr/lib/systemd/system/"+wants+m.unit(), "../"+m.unit()),
	}, nil
}

func (m *Mount) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return m.verifyFiles(h)
	}
	o := effective(m.Key())
	const source = "/proc/self/mountinfo"
	mounts, err := h.Mounts()
	if err != nil {
		o.unknown(source, m.Point+" mounted", err)
		return o.out
	}
	var found *host.Mount
	for i := range mounts { // the last mount on a mount point is the visible one
		if mounts[i].Point == m.Point {
			found = &mounts[i]
		}
	}
	if found == nil {
		o.check(source, m.Point+" mounted", "not a mount point", false)
		return o.out
	}
	if m.FSType != "" {
		o.equal(source+" "+m.Point+" type", m.FSType, found.FSType)
	}
	if len(m.Options) > 0 {
		missing := slices.DeleteFunc(slices.Clone(m.Options), func(want string) bool { return slices.Contains(found.Options, want) })
		o.check(source+" "+m.Point+" options", strings.Join(m.Options, ","), strings.Join(found.Options, ","), len(missing) == 0)
	}
	if m.Verity {
		o.deviceMapper(h, *found, "CRYPT-VERITY-", "not a device-mapper device: "+found.Source)
	}
	return o.out
}
