package unitfile

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// StartedUnit is a unit that systemd starts at boot, or later by itself.
type StartedUnit struct {
	Unit
	StartedBy string // the unit that wants, requires or triggers it
	Later     bool   // a timer or path starts it, or the success of another unit
}

// Started returns the units that systemd starts: the default target, what these units want or require, and what they trigger later.
// Generators, devices and sockets can start more on the node. Without a default target there are none.
func Started(h host.Host) (map[string]StartedUnit, error) {
	result := host.Derive(h, "started units", started)
	return result.units, result.err
}

type startedResult struct {
	units map[string]StartedUnit
	err   error
}

func started(h host.Host) startedResult {
	units := map[string]StartedUnit{}
	type job struct{ name, by string }
	queue, triggered := []job{{"default.target", ""}}, []job(nil)
	later := false
	seen := map[string]bool{}
	for len(queue)+len(triggered) > 0 {
		if len(queue) == 0 { // all that is started at boot is known
			queue, triggered, later = triggered, nil, true
		}
		next := queue[0]
		queue = queue[1:]
		if seen[next.name] {
			continue
		}
		seen[next.name] = true
		u, err := Load(h, next.name)
		if err != nil {
			return startedResult{err: err}
		}
		if _, known := units[u.ID]; known || u.State != Loaded {
			continue
		}
		units[u.ID] = StartedUnit{u, next.by, later}
		for _, name := range u.starts() {
			queue = append(queue, job{name, u.ID})
		}
		for _, name := range u.triggers() {
			triggered = append(triggered, job{name, u.ID})
		}
	}
	return startedResult{units: units}
}

// triggers lists the units that a unit starts later: that of a timer or path, and those after its success. The service of a socket may never
// start (lvm2-lvmpolld.service on a machine whose volumes do not change).
func (u Unit) triggers() []string {
	var out []string
	for _, s := range u.Assignments("Unit", "OnSuccess") {
		out = append(out, strings.Fields(s.Value)...)
	}
	kind := path.Ext(u.ID)
	section := map[string]string{".timer": "Timer", ".path": "Path"}[kind]
	if section == "" {
		return out
	}
	if named := u.Assignments(section, "Unit"); len(named) > 0 && named[len(named)-1].Value != "" {
		return append(out, named[len(named)-1].Value)
	}
	return append(out, strings.TrimSuffix(u.ID, kind)+".service")
}

// starts lists the units that are started with a unit.
func (u Unit) starts() []string {
	out := slices.Concat(u.Wants, u.Requires, u.Upholds)
	defaults := !strings.HasSuffix(u.ID, ".target")
	_, instance, _ := strings.Cut(strings.TrimSuffix(u.ID, path.Ext(u.ID)), "@")
	for _, s := range u.Settings {
		if s.Section != "Unit" {
			continue
		}
		switch s.Name {
		case "Wants", "Requires", "BindsTo", "Upholds":
			out = append(out, strings.Fields(strings.ReplaceAll(s.Value, "%i", instance))...)
		case "DefaultDependencies":
			defaults = defaults && !slices.Contains([]string{"0", "no", "n", "false", "f", "off"}, strings.ToLower(s.Value))
		}
	}
	if defaults {
		out = append(out, "sysinit.target")
	}
	return out
}

// Conditional reports whether the node decides if the unit runs. A condition on a file of the image is decided in the image, if the file cannot
// change later.
func (u Unit) Conditional(h host.Host) bool {
	for _, s := range u.Settings {
		if !strings.HasPrefix(s.Name, "Condition") && !strings.HasPrefix(s.Name, "Assert") && s.Name != "ExecCondition" || s.Value == "" {
			continue
		}
		p, absent := strings.CutPrefix(s.Value, "!")
		if s.Name != "ConditionPathExists" || !strings.HasPrefix(p, "/usr/") && !strings.HasPrefix(p, "/etc/") {
			return true
		}
		if _, err := h.Stat(p); errors.Is(err, fs.ErrNotExist) != absent {
			return true
		}
	}
	return false
}
