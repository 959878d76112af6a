package report

import (
	"strings"

	"github.com/strongroom/strongroom/hardening/existing"
)

// renameChecks gives today's ids to the checks in an old report of an existing host. On a baked host, an old id would be a site's.
func (d *Document) renameChecks() {
	if d.Profile.Layout != existing.Layout {
		return
	}
	for i, c := range d.Controls {
		id := existing.CurrentID(c.ID)
		d.Controls[i].ID = id
		for j, o := range c.Observations {
			c.Observations[j].Resource = strings.Replace(o.Resource, ":"+c.ID, ":"+id, 1)
		}
	}
	for _, item := range d.Guide {
		for i, id := range item.Controls {
			item.Controls[i] = existing.CurrentID(id)
		}
	}
}
