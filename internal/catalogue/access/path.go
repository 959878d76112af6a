package access

import (
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Permissions, as in each third of a mode.
const (
	Read    fs.FileMode = 4
	Write   fs.FileMode = 2
	Execute fs.FileMode = 1
)

// Entry is a file, directory or link, under a name that contains no links.
type Entry struct {
	Path string
	host.FileInfo
	host.Metadata
	// Parent is the directory that contains the entry, and nil for the root.
	Parent *Entry
}

// Path is the way that the kernel takes to a file.
type Path struct {
	// Entries are all that the kernel looks up, in its order: the directories from the root down, the links, and the
	// directories on the way to their targets.
	Entries []*Entry
	// Target is the file at the end.
	Target *Entry
}

// mostLinks is the kernel's limit for one path.
const mostLinks = 40

// Resolve follows an absolute path.
func Resolve(h host.Host, name string) (Path, error) {
	root, err := lookUp(h, "/", nil)
	if err != nil {
		return Path{}, err
	}
	out := Path{Entries: []*Entry{root}, Target: root}
	rest := strings.Split(name, "/")
	for links := 0; len(rest) > 0; {
		element := rest[0]
		rest = rest[1:]
		if element == ".." && out.Target.Parent != nil {
			out.Target = out.Target.Parent
		}
		if element == "" || element == "." || element == ".." {
			continue
		}
		next := path.Join(out.Target.Path, element)
		i := slices.IndexFunc(out.Entries, func(e *Entry) bool { return e.Path == next })
		if i < 0 {
			e, err := lookUp(h, next, out.Target)
			if err != nil {
				return Path{}, err
			}
			i, out.Entries = len(out.Entries), append(out.Entries, e)
		}
		e := out.Entries[i]
		if e.Mode&fs.ModeSymlink == 0 {
			out.Target = e
			continue
		}
		if links++; links > mostLinks {
			return Path{}, &fs.PathError{Op: "resolve", Path: name, Err: syscall.ELOOP}
		}
		if rest = append(strings.Split(e.Target, "/"), rest...); path.IsAbs(e.Target) {
			out.Target = root
		}
	}
	return out, nil
}

func lookUp(h host.Host, name string, parent *Entry) (*Entry, error) {
	type result struct {
		entry *Entry
		err   error
	}
	r := host.Derive(h, "entry "+name, func(h host.Host) result {
		e := &Entry{Path: name, Parent: parent}
		var err error
		if e.FileInfo, err = h.Lstat(name); err == nil && e.Mode&fs.ModeSymlink == 0 {
			e.Metadata, err = h.Metadata(name)
		}
		return result{e, err}
	})
	return r.entry, r.err
}

// Route says which part of an entry's permissions applies to an account.
type Route int

// The routes, in the order in which the kernel tries them.
const (
	AsOwner Route = iota
	ByACL
	ByGroup
	AsOther
)

func (r Route) String() string {
	return [...]string{"as its owner", "by an ACL", "by its group", "by its mode"}[r]
}

// Permissions returns what the entry's mode and ACL allow an account now, as acl(5) describes it. The owner can allow
// itself more.
func (e *Entry) Permissions(a Account) (fs.FileMode, Route) { return e.permissions(a, 0) }

// permissions counts only the groups that are granted all of want: the kernel does not combine them for one request.
func (e *Entry) permissions(a Account, want fs.FileMode) (fs.FileMode, Route) {
	mode := e.Mode.Perm()
	if a.UID == e.UID {
		return mode >> 6, AsOwner
	}
	mask, acl := mode>>3&0o7, e.ACL
	if len(acl) == 0 || mask == 0 { // The kernel does not read an ACL whose mask is empty.
		acl = []host.ACLEntry{{Group: true, ID: e.GID, Permissions: mask}}
	}
	var granted fs.FileMode
	route := AsOther
	for _, entry := range acl {
		switch {
		case !entry.Group && entry.ID == a.UID:
			return entry.Permissions & mask, ByACL
		case !entry.Group || !slices.Contains(a.Groups, entry.ID):
			continue
		case entry.ID != e.GID:
			route = ByACL
		case route == AsOther:
			route = ByGroup
		}
		if entry.Permissions&mask&want == want {
			granted |= entry.Permissions & mask
		}
	}
	if route == AsOther {
		granted = mode & 0o7
	}
	return granted, route
}

// Allows reports whether an account can use the entry now, without changing any permissions first.
func (e *Entry) Allows(a Account, want fs.FileMode) bool {
	granted, _ := e.permissions(a, want)
	if granted&want != want {
		return false
	}
	return e.Parent == nil || a.Contained || e.Parent.Allows(a, Execute)
}

// allows reports whether an account has permissions on the entry or can give them to itself, and can get to it.
func (e *Entry) allows(a Account, want fs.FileMode) (Route, bool) {
	granted, route := e.permissions(a, want)
	if granted&want != want && route != AsOwner {
		return route, false
	}
	if e.Parent == nil || a.Contained {
		return route, true
	}
	_, reached := e.Parent.allows(a, Execute)
	return route, reached
}
