package revision

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/page"
)

// Changes contain true for each setting that is added, and false for each one that is removed.
type Changes map[setting]bool

// Since returns the changes that lead from any of the earlier versions to s.
func (s Settings) Since(earlier ...Settings) Changes {
	changes := Changes{}
	after := s.expand()
	for _, version := range earlier {
		before := version.expand()
		for old := range before {
			if !after[old] {
				changes[old] = false
			}
		}
		for next := range after {
			if !before[next] {
				changes[next] = true
			}
		}
	}
	return changes
}

// Added returns the changes without the removals.
func (c Changes) Added() Changes {
	added := maps.Clone(c)
	maps.DeleteFunc(added, func(_ setting, isAdded bool) bool { return !isAdded })
	return added
}

// Without returns the changes that others lack.
func (c Changes) Without(others Changes) Changes {
	rest := maps.Clone(c)
	maps.DeleteFunc(rest, func(s setting, isAdded bool) bool {
		otherIsAdded, isListed := others[s]
		return isListed && otherIsAdded == isAdded
	})
	return rest
}

// String returns indented, printable lines, in which a new value follows the old one.
func (c Changes) String() string {
	signed := set{}
	for s, isAdded := range c {
		sign := "- "
		if isAdded {
			sign = "+ "
		}
		signed[setting{s.place, sign + s.line}] = true
	}
	grouped := signed.group()
	for _, lines := range grouped {
		slices.SortStableFunc(lines, byNameAndSign)
	}
	return grouped.String()
}

func byNameAndSign(a, b string) int {
	nameA, _, _ := strings.Cut(a[1:], " = ")
	nameB, _, _ := strings.Cut(b[1:], " = ")
	return cmp.Or(cmp.Compare(nameA, nameB), cmp.Compare(b[0], a[0]))
}

// String returns indented, printable lines.
func (s Settings) String() string {
	var b strings.Builder
	for _, places := range slices.Sorted(maps.Keys(s)) {
		b.WriteString("  " + page.Printable(places) + "\n")
		for _, line := range s[places] {
			b.WriteString("    " + page.Printable(withoutChecksum(line)) + "\n")
		}
	}
	return b.String()
}
