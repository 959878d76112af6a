package scan

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"

	"golang.org/x/mod/module"

	"github.com/strongroom/strongroom/internal/base/buildinfo"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/sbom"
	"github.com/strongroom/strongroom/internal/image/scan/feed"
)

// linked is the set of the Go packages that have code in a program. It is empty if they are unknown.
type linked map[string]bool

// ruleOutUnlinked marks the findings whose flaw lies entirely in Go code that their program does not contain. The tree
// is nil if the image's files are not at hand.
func (r *Report) ruleOutUnlinked(tree fs.FS) {
	programs := map[string]linked{}
	for i := range r.Findings {
		f := &r.Findings[i]
		if !f.namesPackages() {
			continue
		}
		program := f.In[0]
		if _, tried := programs[program]; !tried && tree != nil {
			packages, err := readLinked(tree, program)
			if err != nil {
				r.notice("every package of the modules in %s counts as linked: %v", program, hints.Render(err))
			}
			programs[program] = packages
		}
		var proofs []proof
		for _, p := range f.imports {
			proofs = append(proofs, r.excludes(*f, p, programs[program]))
		}
		f.ruleOut(proofs)
	}
}

// namesPackages reports whether the advisories name the flawed packages of a library. A program's own module does not
// count, because its main package loses its path in the program.
func (f Finding) namesPackages() bool { return len(f.imports) > 0 && !f.own }

// excludes returns the evidence that the program of a finding lacks the flawed code of one package.
func (r *Report) excludes(f Finding, p feed.Import, packages linked) proof {
	otherArchitecture := r.architecture != "" && len(p.Architectures) > 0 && !slices.Contains(p.Architectures, r.architecture)
	switch {
	case !p.OnLinux():
		return absent("%s has the flaw only on %s.", p.Path, strings.Join(p.Systems, ", "))
	case otherArchitecture:
		return absent("%s has the flaw only on %s, and the image is for %s.", p.Path, strings.Join(p.Architectures, ", "), r.architecture)
	case packages.lacks(f.Component, p.Path):
		return absent("%s contains no function of %s.", f.In[0], p.Path)
	}
	return proof{}
}

func readLinked(tree fs.FS, program string) (linked, error) {
	f, err := tree.Open(strings.TrimPrefix(program, "/"))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, ok := f.(io.ReaderAt)
	if !ok {
		return nil, errors.New("it is not a regular file")
	}
	return buildinfo.Packages(content)
}

// lacks reports whether a package of a module certainly has no code in the program.
func (l linked) lacks(modulePath, path string) bool {
	if len(l) == 0 || module.CheckImportPath(path) != nil || l[path] {
		return false
	}
	if modulePath == sbom.Stdlib {
		// The standard library bundles other modules under names of its own.
		if strings.Contains(path, ".") || within(path, "internal") {
			return false
		}
	} else if !within(path, modulePath) || !l.anyWithin(modulePath) {
		return false // a fork is linked under the paths of the module that it replaces
	}
	// Internal packages move between releases, and an advisory may name only their newest place.
	parent, _, internal := strings.Cut(path+"/", "/internal/")
	if internal {
		return !l.anyWithin(parent)
	}
	return path != modulePath // the name of the module may stand for all of it
}

func (l linked) anyWithin(dir string) bool {
	for path := range l {
		if within(path, dir) {
			return true
		}
	}
	return false
}

// within reports whether a path is a directory, or lies below it.
func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }
