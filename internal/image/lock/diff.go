package lock

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	version "github.com/knqyf263/go-deb-version"
)

// Kind is the kind of a change between two locks.
type Kind string

// Kinds of changes, in the order of the output.
const (
	Added      Kind = "added"
	Removed    Kind = "removed"
	Upgraded   Kind = "upgraded"
	Downgraded Kind = "downgraded"
	Rebuilt    Kind = "rebuilt" // same version, different file
	Changed    Kind = "changed" // of a program or a field
)

var kinds = []Kind{Added, Removed, Upgraded, Downgraded, Rebuilt, Changed}

// Change is one difference between two locks.
type Change struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"` // of the package, the path of the program, or the field
	// Old and New are versions, values, or the digests of a rebuilt package.
	Old     string `json:"old,omitempty"`
	New     string `json:"new,omitempty"`
	Package bool   `json:"package"`
}

func (c Change) String() string {
	switch c.Kind {
	case Added:
		return fmt.Sprintf("%-10s %s %s", c.Kind, c.Name, c.New)
	case Removed:
		return fmt.Sprintf("%-10s %s %s", c.Kind, c.Name, c.Old)
	default:
		return fmt.Sprintf("%-10s %s %s -> %s", c.Kind, c.Name, c.Old, c.New)
	}
}

// Diff lists the differences: packages by kind and name, then programs, then other fields. It ignores builder and snapshot, which do not change the image.
func Diff(from, to File) []Change {
	from.sort()
	to.sort()
	changes := slices.Concat(diffPackages(from, to), diffPrograms(from, to))
	field := func(name, a, b string) {
		if a != b {
			changes = append(changes, Change{Kind: Changed, Name: name, Old: a, New: b})
		}
	}
	field("distribution", from.Distribution, to.Distribution)
	field("source_date_epoch", formatEpoch(from.Epoch), formatEpoch(to.Epoch))
	changes = append(changes, diffNames("requested by the builder:", from.Requested.Builder, to.Requested.Builder)...)
	return append(changes, diffNames("requested by the template:", from.Requested.Template, to.Requested.Template)...)
}

func diffPackages(from, to File) []Change {
	var changes []Change
	old, now := byName(from.Packages), byName(to.Packages)
	names := maps.Clone(old)
	maps.Copy(names, now)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		a, had := old[name]
		b, has := now[name]
		c := Change{Name: name, Old: a.Version, New: b.Version, Package: true}
		switch {
		case !had:
			c.Kind = Added
		case !has:
			c.Kind = Removed
		case a.Version != b.Version:
			c.Kind = Upgraded
			if Compare(a.Version, b.Version) > 0 {
				c.Kind = Downgraded
			}
		case a.SHA256 != b.SHA256 || a.Size != b.Size || a.Architecture != b.Architecture:
			c.Kind, c.Old, c.New = Rebuilt, "sha256 "+a.SHA256, b.SHA256
		default:
			continue // archive and path do not matter for the same digest
		}
		changes = append(changes, c)
	}
	slices.SortStableFunc(changes, func(a, b Change) int {
		return cmp.Compare(slices.Index(kinds, a.Kind), slices.Index(kinds, b.Kind))
	})
	return changes
}

func byName(packages []Package) map[string]Package {
	out := make(map[string]Package, len(packages))
	for _, p := range packages {
		out[p.Name] = p
	}
	return out
}

func diffPrograms(from, to File) []Change {
	var changes []Change
	for _, a := range from.Programs {
		b, has := to.Program(a.Path)
		switch {
		case !has:
			changes = append(changes, Change{Kind: Removed, Name: a.Path, Old: "sha256 " + a.SHA256})
		case a.SHA256 != b.SHA256:
			changes = append(changes, Change{Kind: Changed, Name: a.Path, Old: "sha256 " + a.SHA256, New: b.SHA256})
		}
	}
	for _, b := range to.Programs {
		if _, had := from.Program(b.Path); !had {
			changes = append(changes, Change{Kind: Added, Name: b.Path, New: "sha256 " + b.SHA256})
		}
	}
	return changes
}

// Compare compares two versions like dpkg, or as plain text if one is invalid.
func Compare(a, b string) int {
	x, errX := version.NewVersion(a)
	y, errY := version.NewVersion(b)
	if errX != nil || errY != nil {
		return strings.Compare(a, b)
	}
	return x.Compare(y)
}

func formatEpoch(epoch int64) string {
	return fmt.Sprintf("%d (%s)", epoch, time.Unix(epoch, 0).UTC().Format(time.DateOnly))
}

func diffNames(field string, from, to []string) []Change {
	var changes []Change
	for _, n := range from {
		if !slices.Contains(to, n) {
			changes = append(changes, Change{Kind: Removed, Name: field, Old: n})
		}
	}
	for _, n := range to {
		if !slices.Contains(from, n) {
			changes = append(changes, Change{Kind: Added, Name: field, New: n})
		}
	}
	return changes
}

// Summary counts changes by kind: "2 added, 1 upgraded".
func Summary(changes []Change) string {
	counts := map[Kind]int{}
	for _, c := range changes {
		counts[c.Kind]++
	}
	var parts []string
	for _, k := range kinds {
		if counts[k] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", counts[k], k))
		}
	}
	if len(parts) == 0 {
		return "no changes"
	}
	return strings.Join(parts, ", ")
}
