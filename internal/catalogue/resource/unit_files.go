package resource

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
)

// verifySettings checks settings of a unit in an image, as systemd will load them from all its files.
func verifySettings(key control.Key, h host.Host, name, section string, settings map[string]string) []control.Observation {
	if !atRest(h) {
		return nil
	}
	o := onDisk(key)
	unit, err := unitfile.Load(h, name)
	if err == nil && madeAtBoot(unit) {
		return nil
	}
	for _, k := range slices.Sorted(maps.Keys(settings)) {
		want := settings[k]
		source := name + " " + k
		switch {
		case err != nil:
			o.unknown(source, want, err)
		case unit.State != unitfile.Loaded:
			o.check(source, want, unitState(unit), false)
		default:
			checkInFiles(o, source, unit, section, k, want)
		}
	}
	return o.out
}

// madeAtBoot reports whether a unit that is not in an image may exist on the node: systemd makes mounts and swaps from fstab and from the kernel's
// tables, and slices on demand.
func madeAtBoot(u unitfile.Unit) bool {
	return u.State == unitfile.NotFound && slices.Contains([]string{".mount", ".automount", ".swap", ".slice"}, path.Ext(u.ID))
}

// unitState describes a unit that is not loaded.
func unitState(u unitfile.Unit) string {
	if u.State == unitfile.Masked {
		return "unit masked by " + u.Fragment
	}
	return "unit " + string(u.State)
}

// loadedValue returns the value of a setting after all assignments, and the place of the last one.
func loadedValue(u unitfile.Unit, section, name string) (value, from string) {
	assignments := u.Assignments(section, name)
	if len(assignments) == 0 {
		if name == "CapabilityBoundingSet" {
			return "all capabilities", ""
		}
		return "", ""
	}
	last := assignments[len(assignments)-1]
	if !severalValues(name) {
		return last.Value, last.Place()
	}
	var words []string
	deny := false
	for _, a := range assignments {
		list, not := strings.CutPrefix(a.Value, "~")
		fields := strings.Fields(list)
		switch {
		case len(words) == 0 && len(fields) > 0:
			words, deny = fields, not
		case not == deny:
			words = append(words, fields...)
		default: // takes entries out again
			words = slices.DeleteFunc(words, func(w string) bool { return slices.Contains(fields, w) })
		}
	}
	value = strings.Join(words, " ")
	if deny {
		value = "~" + value
	}
	return value, last.Place()
}

func severalValues(name string) bool {
	return slices.Contains(growing, name) || slices.Contains(exact, name) ||
		slices.Contains([]string{"CapabilityBoundingSet", "AmbientCapabilities", "IPAddressAllow", "IPAddressDeny", "SystemCallFilter"}, name)
}

// sameInFiles is sameProperty for values of unit files.
func sameInFiles(u unitfile.Unit, section, name, want, got string) bool {
	if name == "SystemCallFilter" {
		return filtersSystemCalls(u.Assignments(section, name), want)
	}
	if structuredList().MatchString(name) {
		return inList(u, section, name, strings.TrimSpace(want))
	}
	if collects(name) {
		return containsAll(entriesInFiles(u, section, name), settingEntries(name, want))
	}
	if name == "Requires" || name == "Wants" {
		got += " " + strings.Join(map[string][]string{"Requires": u.Requires, "Wants": u.Wants}[name], " ")
	}
	_, want = busProperty(name, want)
	_, got = busProperty(name, got)
	if !isSize(name) {
		got = boolean(got)
	}
	return sameProperty(name, want, got)
}

// filtersSystemCalls reports whether a line of SystemCallFilter= is in effect. A later line that allows calls again could undo it; which calls
// a group contains depends on the version of systemd.
func filtersSystemCalls(assignments []unitfile.Setting, want string) bool {
	found := false
	for _, a := range assignments {
		denies := strings.HasPrefix(a.Value, "~")
		switch {
		case sameWords(a.Value, want):
			found = true
		case !denies && found:
			return false
		}
	}
	return found
}

// startsAtBoot checks that an image starts a unit.
func startsAtBoot(key control.Key, h host.Host, name string) []control.Observation {
	if !atRest(h) {
		return nil
	}
	o := onDisk(key)
	const want = "started at boot"
	started, err := unitfile.Started(h)
	if err != nil {
		o.unknown(name, want, err)
		return o.out
	}
	got := want
	if u, ok := started[name]; !ok || u.Later {
		got = "no unit wants or requires it"
		if unit, err := unitfile.Load(h, name); err == nil && unit.State != unitfile.Loaded {
			got = unitState(unit)
		}
	}
	o.equal(name, want, got)
	return o.out
}
