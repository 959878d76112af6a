package baseline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// tooLarge is the error for a baseline that a node would not read, so that its gate would never open. It names the largest controls.
func (b *Baseline) tooLarge(size int) error {
	sizes := map[string]int{}
	var ids []string
	for _, c := range b.Controls {
		ids = append(ids, c.ID)
		sizes[c.ID] = len(c.Title) + len(c.Rationale) + len(c.Fix)
		for _, r := range c.Resources {
			fields, _ := Fields(r) // the whole baseline has been encoded
			sizes[c.ID] += len(fields)
		}
	}
	slices.SortStableFunc(ids, func(a, z string) int { return cmp.Compare(sizes[z], sizes[a]) })
	var largest []string
	for _, id := range ids[:min(3, len(ids))] {
		largest = append(largest, fmt.Sprintf("%s (%d KiB)", id, sizes[id]>>10))
	}
	return hints.With(fmt.Errorf("the baseline is %d bytes, larger than the %d MiB that hostcheck reads on a node", size, host.MaxFile>>20),
		"take large files out of the site controls; the largest controls are "+strings.Join(largest, ", "))
}
