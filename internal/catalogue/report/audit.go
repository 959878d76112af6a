package report

import (
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// UnusedAuditDevices returns the paths of the audit devices that the server lists but has not opened, unless that is waived.
func (d *Document) UnusedAuditDevices() []string {
	var paths []string
	for _, c := range d.Controls {
		if c.Outcome != control.Fail {
			continue
		}
		for _, o := range c.Observations {
			if path, found := resource.UnusedAuditDevice(o.Source); found {
				paths = append(paths, path)
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
