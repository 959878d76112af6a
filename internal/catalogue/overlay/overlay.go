// Package overlay contains the file tree that a baseline renders, in memory. The same tree always gives the same tar archive.
package overlay

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Fragment is a file, directory or symbolic link of the overlay.
type Fragment struct {
	Path    string      // absolute, clean: "/usr/lib/sysctl.d/60-kernel.kptr_restrict.conf"
	Mode    fs.FileMode // permission bits; fs.ModeDir or fs.ModeSymlink for those types
	UID     int
	GID     int
	Content []byte // of a regular file
	Target  string // of a symbolic link
}

// File returns a regular file with mode 0644, owned by root.
func File(p string, content string) Fragment {
	return Fragment{Path: p, Mode: 0o644, Content: []byte(content)}
}

// Symlink returns a symbolic link, owned by root.
func Symlink(p, target string) Fragment {
	return Fragment{Path: p, Mode: fs.ModeSymlink | 0o777, Target: target}
}

// Directory returns a directory, owned by root.
func Directory(p string, mode fs.FileMode) Fragment {
	return Fragment{Path: p, Mode: fs.ModeDir | mode}
}

// Tree is an overlay. The zero value is empty.
type Tree struct {
	byPath  map[string]owned
	parents map[string]string // for each directory above a fragment, the owner of one such fragment
}

type owned struct {
	Fragment
	owner string
}

// Add adds a fragment. owner is the control that renders it, or the embedded file. Two owners can add the same path only if the fragments are equal.
func (t *Tree) Add(owner string, f Fragment) error {
	if !path.IsAbs(f.Path) || path.Clean(f.Path) != f.Path || f.Path == "/" {
		return fmt.Errorf("%s: path %q is not an absolute, clean path", owner, f.Path)
	}
	if t.byPath == nil {
		t.byPath = map[string]owned{}
		t.parents = map[string]string{}
	}
	if have, ok := t.byPath[f.Path]; ok {
		if !same(have.Fragment, f) {
			return fmt.Errorf("conflict at %s: %s and %s render different files: rename one of the files", f.Path, have.owner, owner)
		}
		return nil
	}
	for p := path.Dir(f.Path); p != "/"; p = path.Dir(p) {
		if above, ok := t.byPath[p]; ok && !above.Mode.IsDir() {
			return fmt.Errorf("conflict at %s: %s requires a directory, but %s renders the file %s", f.Path, owner, above.owner, p)
		}
	}
	if below, isParent := t.parents[f.Path]; isParent && !f.Mode.IsDir() {
		return fmt.Errorf("conflict at %s: %s requires a directory, but %s renders a file", f.Path, below, owner)
	}
	t.byPath[f.Path] = owned{f, owner}
	for p := path.Dir(f.Path); p != "/"; p = path.Dir(p) {
		t.parents[p] = owner
	}
	return nil
}

// Fragments lists all fragments, sorted by path.
func (t *Tree) Fragments() []Fragment {
	out := make([]Fragment, 0, len(t.byPath))
	for _, o := range t.byPath {
		out = append(out, o.Fragment)
	}
	slices.SortFunc(out, func(a, b Fragment) int { return strings.Compare(a.Path, b.Path) })
	return out
}

// Owner returns the owner of a path, or "" if the tree does not contain it.
func (t *Tree) Owner(p string) string { return t.byPath[p].owner }

func same(a, b Fragment) bool {
	return a.Mode == b.Mode && a.UID == b.UID && a.GID == b.GID && a.Target == b.Target && string(a.Content) == string(b.Content)
}
