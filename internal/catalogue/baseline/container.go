package baseline

import (
	"cmp"
	"fmt"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// containerDistribution has a systemd whose sandboxes keep a container's own boot id and command line.
const containerDistribution = "debian/trixie"

func checkContainer(p control.Profile) error {
	supported := p.Layout == distribution.Immutable && p.Distribution == containerDistribution
	if p.Platform != control.Container || supported {
		return nil
	}
	return fmt.Errorf("the platform %s requires an immutable image of %s", control.Container, containerDistribution)
}

// forContainer replaces a resource that only a machine can have. needs is what the catalogue says about it, if anything.
//
// This happens when a baseline is compiled. No node decides it, so nothing at run time can excuse a machine's image.
func forContainer(r control.Resource, needs string) control.Resource {
	needs = cmp.Or(needs, resource.MachineNeeds(r))
	if needs == "" {
		return r
	}
	return &resource.Unavailable{Name: r.Key().String(), Needs: needs}
}

// checkNeeds validates the key needs of a control or a resource.
func checkNeeds(id, needs string) error {
	if needs == "" {
		return nil
	}
	return (&resource.Unavailable{Name: id, Needs: needs}).Validate()
}
