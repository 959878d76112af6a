// Package lock reads and writes lock files, which pin everything that goes into an image: packages and programs with their digests, and the timestamp of all
// files. The first bake writes the lock file, and later ones use it.
package lock

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/digest"
)

// Name is the file name of a lock, in a project and in the output directory.
const Name = "strongroom.lock"

// Schema versions the file.
const Schema = "strongroom.lock/v1"

// AMD64 is the architecture of locks that name none.
const AMD64 = "amd64"

// File is a lock file. Its lists are sorted and have no duplicates.
type File struct {
	Schema       string `json:"schema"`
	Builder      string `json:"builder,omitempty"` // version of imagebuild that wrote it; another one may make a different image from the same packages
	Distribution string `json:"distribution"`      // and suite: "debian/trixie"
	Architecture string `json:"architecture,omitempty"`
	// Snapshot is a timestamp on snapshot.debian.org with all packages, such as "20260131T000000Z".
	Snapshot string `json:"snapshot"`
	// Archives are the suites that the packages were resolved from. An old lock has none.
	Archives []Archive `json:"archives,omitempty"`
	// Epoch is the timestamp of all files and file systems of the image, in seconds since 1970.
	Epoch     int64     `json:"source_date_epoch"`
	Requested Requested `json:"asked"`
	Programs  []Program `json:"programs"`
	Packages  []Package `json:"packages"`
}

// Archive is a suite of a package archive, as its Release file described it.
type Archive struct {
	Suite      string    `json:"suite"` // "trixie-security"
	Updated    time.Time `json:"updated"`
	ValidUntil time.Time `json:"valid_until,omitzero"`
}

// securitySuffix ends the name of the suite with security updates.
const securitySuffix = "-security"

// HasSecurityUpdates reports whether the packages were resolved with security updates.
func (f File) HasSecurityUpdates() bool {
	return slices.ContainsFunc(f.Archives, func(a Archive) bool { return strings.HasSuffix(a.Suite, securitySuffix) }) || f.hasSecurityPackage()
}

// Requested are the packages that were requested by name. All others are their dependencies.
type Requested struct {
	Builder  []string `json:"builder"`  // needed by every image
	Template []string `json:"template"` // from the template, possibly with a version: "tcpdump=4.99.5-2"
}

// Program is a program that is copied from the host.
type Program struct {
	Path   string `json:"path"` // in the image: "/usr/bin/vault"
	SHA256 string `json:"sha256"`
	Size   int64  `json:"size"`
}

// Package is a binary package.
type Package struct {
	Name         string `json:"name"`
	Version      string `json:"version"`
	Architecture string `json:"architecture"`
	SHA256       string `json:"sha256"` // of the .deb
	Size         int64  `json:"size"`
	Archive      string `json:"archive"` // "debian" or "debian-security"
	Path         string `json:"path"`    // in the archive: "pool/main/o/openssl/openssl_3.5.1-1_amd64.deb"
}

// Bytes returns the canonical form of a lock, with one line for each package for readable diffs in version control.
func (f File) Bytes() []byte {
	f.Schema = Schema
	if f.Architecture == AMD64 {
		f.Architecture = "" // the digest of a lock that names none must stay the same
	}
	f.sort()
	packages, programs := f.Packages, f.Programs
	f.Packages, f.Programs = nil, nil
	head := mustMarshal(f)
	var out bytes.Buffer
	// Programs and Packages are the last fields, and were set to nil.
	out.Write(bytes.TrimSuffix(head, []byte("  \"programs\": null,\n  \"packages\": null\n}")))
	writeLines(&out, "programs", programs)
	out.WriteString(",\n")
	writeLines(&out, "packages", packages)
	out.WriteString("\n}\n")
	return out.Bytes()
}

func mustMarshal(v any) []byte {
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(v); err != nil {
		panic(err) // callers pass plain structs only
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}

func writeLines[T any](out *bytes.Buffer, name string, list []T) {
	out.WriteString("  \"" + name + "\": [")
	for i, v := range list {
		if i > 0 {
			out.WriteString(",")
		}
		out.WriteString("\n    ")
		line := mustMarshal(v)
		var compact bytes.Buffer
		if err := json.Compact(&compact, line); err != nil {
			panic(err) // line is valid JSON
		}
		out.Write(compact.Bytes())
	}
	if len(list) > 0 {
		out.WriteString("\n  ")
	}
	out.WriteString("]")
}

// sort sorts copies of the lists.
func (f *File) sort() {
	f.Requested.Builder = sorted(f.Requested.Builder)
	f.Requested.Template = sorted(f.Requested.Template)
	f.Archives = slices.Clone(f.Archives)
	slices.SortFunc(f.Archives, func(a, b Archive) int { return strings.Compare(a.Suite, b.Suite) })
	f.Programs = slices.Clone(f.Programs)
	slices.SortFunc(f.Programs, func(a, b Program) int { return strings.Compare(a.Path, b.Path) })
	f.Packages = slices.Clone(f.Packages)
	slices.SortFunc(f.Packages, func(a, b Package) int { return strings.Compare(a.Name, b.Name) })
}

func sorted(names []string) []string {
	names = append([]string{}, names...) // [] instead of null in JSON
	slices.Sort(names)
	return slices.Compact(names)
}

// Digest returns the SHA-256 of the file in hex.
func (f File) Digest() string {
	return digest.Bytes(f.Bytes())
}

// Write atomically replaces the file at path, or with atomicfile.Exclusive creates it.
func (f File) Write(path string, options ...atomicfile.Option) error {
	return atomicfile.WriteFile(path, f.Bytes(), 0o644, options...)
}

// Find returns the package with a name.
func (f File) Find(name string) (Package, bool) {
	i := slices.IndexFunc(f.Packages, func(p Package) bool { return p.Name == name })
	if i < 0 {
		return Package{}, false
	}
	return f.Packages[i], true
}

// Program returns the program at a path in the image.
func (f File) Program(path string) (Program, bool) {
	i := slices.IndexFunc(f.Programs, func(p Program) bool { return p.Path == path })
	if i < 0 {
		return Program{}, false
	}
	return f.Programs[i], true
}
