package baseline

import (
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
)

// SizesMemoryOf reports whether a control limits the memory of a service, or configures the collector of its Go runtime.
func (b *Baseline) SizesMemoryOf(service string) (bool, error) {
	tree, err := b.render()
	if err != nil {
		return false, err
	}
	// A baseline that was read from a node lacks the unit files, without which no drop-in counts.
	if file := "/usr/lib/systemd/system/" + service; tree.Owner(file) == "" {
		if err := tree.Add("systemd", overlay.File(file, "[Service]\n")); err != nil {
			return false, err
		}
	}
	planned := unitfile.Planned(tree.Fragments())
	unit, err := unitfile.Load(planned, service)
	if err != nil {
		return false, err
	}
	variables, err := unitfile.Environment(planned, unit)
	if err != nil {
		return false, err
	}
	isSet := func(setting string) bool { return len(unit.Assignments("Service", setting)) > 0 }
	hasLimit := slices.ContainsFunc([]string{"MemoryMax", "MemoryHigh", "MemoryLimit", "LimitAS", "LimitDATA"}, isSet)
	return hasLimit || variables["GOGC"] != "" || variables["GOMEMLIMIT"] != "", nil
}
