package secrets

import (
	"io"
	"maps"
	"slices"
	"sync"
)

// Summary lists what in a file looks like a secret.
type Summary struct {
	Shapes []string `json:"shapes,omitempty"` // "a private key (PEM)", sorted
	Names  []string `json:"names,omitempty"`  // names of secrets that have a value: "DB_PASSWORD", sorted, at most eight
}

// NamedKind is the kind of a secret that only the name of its variable identifies.
const NamedKind = "named-secret"

// KindOf returns the kind of one of the Shapes of a Summary.
func KindOf(what string) string {
	if i := slices.IndexFunc(shapes, func(s shape) bool { return s.what == what }); i >= 0 {
		return shapes[i].kind
	}
	return "key-store" // the results of KeyFile
}

var (
	ownRules     = sync.OnceValue(func() *Rules { return NewRules() })
	smallBuffers = Buffers{Size: 64 << 10}
)

// Summarize scans a file with the shapes of this package. Its memory stays small whatever the size of the file.
func Summarize(content io.Reader) (Summary, error) {
	found, names := map[string]bool{}, map[string]bool{}
	_, err := smallBuffers.Cut("", content, func(c *Chunk) error {
		defer smallBuffers.Release(c)
		c.File.Text = true // the callers search journals and databases too, but not the programs of packages
		if what := KeyFile(c.Data); c.First() && what != "" {
			found[what] = true
		}
		hits := ownRules().Match(c)
		for _, h := range hits {
			found[h.Rule.Reason] = true
		}
		namesIn(c, hits, names)
		return nil
	})
	if err != nil {
		return Summary{}, err
	}
	return Summary{slices.Sorted(maps.Keys(found)), slices.Sorted(maps.Keys(names))}, nil
}
