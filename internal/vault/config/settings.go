package config

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

// Settings are the settings of one or more files. The name of a setting consists of its blocks, labels and key in lower case:
// "listener.tcp.tls_min_version". In names that methods accept, "*" matches any one of them.
type Settings struct {
	Comments []Comment // of HCL; JSON has none
	Twice    []string  // settings that a block has more than once, of which the last one counts
	Blocks   []*Block  // at the top level, in the order of the files
	byName   map[string][]Value
	blocks   map[string]int // number of blocks with a name
	holders  map[string]int // number of blocks that have a setting
}

func newSettings() *Settings {
	return &Settings{byName: map[string][]Value{}, blocks: map[string]int{}, holders: map[string]int{}}
}

// Value is one value of a setting. A list has several, an empty block is "".
type Value struct {
	Text string
	// Ignored means that the server does not read the setting, because of the letter case of its name.
	Ignored bool
}

// Comment is a comment of one or more lines, without the characters that mark them.
type Comment struct {
	Line int // of its beginning
	Text string
}

// All iterates over the settings by name.
func (s *Settings) All() iter.Seq2[string, []Value] {
	return func(yield func(string, []Value) bool) {
		for _, name := range slices.Sorted(maps.Keys(s.byName)) {
			if !yield(name, s.byName[name]) {
				return
			}
		}
	}
}

// Values returns the values of a setting.
func (s *Settings) Values(name string) []Value {
	if !strings.Contains(name, "*") {
		return s.byName[name]
	}
	var out []Value
	for have, values := range s.All() {
		if matches(name, have) && sameDepth(name, have) {
			out = append(out, values...)
		}
	}
	return out
}

// Below returns the name of the first setting that has a name, or is in a block of this name; "" for none.
func (s *Settings) Below(name string) string {
	for have := range s.All() {
		if matches(name, have) {
			return have
		}
	}
	return ""
}

// Missing returns the number of blocks that can contain a setting and do not have it: two listeners of which one has no address. It is 0 for a top-level
// setting.
func (s *Settings) Missing(name string) int {
	end := strings.LastIndexByte(name, '.')
	if end < 0 {
		return 0
	}
	return count(s.blocks, name[:end]) - count(s.holders, name)
}

func count(numbers map[string]int, name string) int {
	n := 0
	for have, number := range numbers {
		if matches(name, have) && sameDepth(name, have) {
			n += number
		}
	}
	return n
}

func sameDepth(a, b string) bool { return strings.Count(a, ".") == strings.Count(b, ".") }

// matches reports whether a name starts with the elements of a pattern.
func matches(pattern, name string) bool {
	for {
		p, morePattern, deeper := strings.Cut(pattern, ".")
		n, moreName, longer := strings.Cut(name, ".")
		if p != "*" && p != n {
			return false
		}
		if !deeper {
			return true
		}
		if !longer {
			return false
		}
		pattern, name = morePattern, moreName
	}
}
