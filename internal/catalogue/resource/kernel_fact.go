package resource

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// KernelFact is the content of a file in /proc or /sys, for state of the running kernel that is neither a sysctl nor a kernel argument.
// Words are separated by white space or commas; the words of a directory are the names of its entries. Set exactly one of Is, Has,
// Lacks and Empty.
type KernelFact struct {
	Path  string   `yaml:"path" json:"path"`             // the file, such as "/sys/kernel/kexec_crash_loaded"
	Is    string   `yaml:"is" json:"is,omitempty"`       // the required content, with single spaces
	Has   []string `yaml:"has" json:"has,omitempty"`     // words that must be present
	Lacks []string `yaml:"lacks" json:"lacks,omitempty"` // patterns of words that must not be present
	Empty bool     `yaml:"empty" json:"empty,omitempty"` // requires that there are no words
	// Optional accepts kernels without the file, because they do not have the feature.
	Optional bool `yaml:"optional" json:"optional,omitempty"`
}

func (f *KernelFact) Key() control.Key { return control.Key{Kind: "kernel_fact", Name: f.Path} }

func (f *KernelFact) Validate() error {
	var r require
	r.that(path.Clean(f.Path) == f.Path && (strings.HasPrefix(f.Path, "/sys/") || strings.HasPrefix(f.Path, "/proc/")),
		"path %q is not a clean path below /sys or /proc", f.Path)
	stated := 0
	for _, is := range []bool{f.Is != "", len(f.Has) > 0, len(f.Lacks) > 0, f.Empty} {
		if is {
			stated++
		}
	}
	r.that(stated == 1, "set exactly one of is, has, lacks and empty")
	r.that(f.Is == words(f.Is), "is %q contains extra white space", f.Is)
	for _, p := range f.Lacks {
		_, err := path.Match(p, "")
		r.that(err == nil && p != "", "lacks %q is not a valid pattern", p)
	}
	r.that(!slices.Contains(f.Has, ""), "has contains an empty word")
	return r.err()
}

// Render adds nothing: other resources configure the kernel.
func (f *KernelFact) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (f *KernelFact) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(f.Key())
	got, err := f.read(h)
	switch {
	case f.Optional && errors.Is(err, fs.ErrNotExist):
		o.check(f.Path, f.want(), "not supported by this kernel", true)
	case err != nil:
		o.missing(f.Path, f.want(), err)
	default:
		o.check(f.Path, f.want(), cmp.Or(got, nothing), f.holds(got))
	}
	return o.out
}

// read returns the content of a file with single spaces, or the names in a directory.
func (f *KernelFact) read(h host.Host) (string, error) {
	info, err := h.Stat(f.Path)
	if err != nil {
		return "", err
	}
	if info.Mode.IsDir() {
		names, err := h.ReadDir(f.Path)
		return strings.Join(names, " "), err
	}
	content, err := h.ReadFile(f.Path)
	return words(string(content)), err
}

func (f *KernelFact) holds(got string) bool {
	all := strings.FieldsFunc(got, func(r rune) bool { return r == ' ' || r == ',' })
	switch {
	case f.Is != "":
		return got == f.Is
	case len(f.Has) > 0:
		return !slices.ContainsFunc(f.Has, func(w string) bool { return !slices.Contains(all, w) })
	case len(f.Lacks) > 0:
		return !slices.ContainsFunc(all, func(w string) bool { return matchesAny(f.Lacks, w) })
	}
	return len(all) == 0
}

func (f *KernelFact) want() string {
	switch {
	case f.Is != "":
		return f.Is
	case len(f.Has) > 0:
		return "contains " + strings.Join(f.Has, ", ")
	case len(f.Lacks) > 0:
		return "does not contain " + strings.Join(f.Lacks, ", ")
	}
	return nothing
}

const nothing = "empty"

// matchesAny reports whether a name matches one of the patterns, which Validate has checked.
func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		// Hundreds of programs meet a hundred patterns, and nearly all differ in their first letter.
		if p != "" && name != "" && p[0] != name[0] && 'a' <= p[0] && p[0] <= 'z' {
			return false
		}
		ok, _ := path.Match(p, name)
		return ok
	})
}
