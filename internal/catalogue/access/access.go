// Package access answers which accounts of a host can read or change a file.
//
// The answer follows the kernel: it considers the owner, the groups and their members, access control lists, sticky
// directories, read-only mounts, every directory above the file, and the same for the targets of links. Root is never
// part of an answer. Mandatory access control is left out, because it can only take rights away.
package access

import (
	"io/fs"
	"slices"
)

// Grant says that an account has access, and which entry gives it.
type Grant struct {
	Account Account
	Entry   *Entry
	Route   Route
}

// Who lists the accounts that can read the file at the end of a path, and those that can change what the path leads to,
// by writing to the file or by replacing an entry on the way. A directory counts as readable if an account can list or
// enter it.
//
// own is the account that uses the file, with the groups that its process really has. Where the bits for others give
// access, the answer names [Anybody] instead of each account.
func (a *Accounts) Who(p Path, own Account) (readers, writers []Grant) {
	readers = a.grants(p, own, p.Target, func(x Account) (Route, bool) {
		if route, ok := p.Target.allows(x, Execute); ok && p.Target.Mode.IsDir() {
			return route, true
		}
		return p.Target.allows(x, Read)
	})
	for _, e := range p.Entries {
		if e.ReadOnly || e.Mode&fs.ModeSymlink != 0 { // A link is changed through its directory.
			continue
		}
		writers = append(writers, a.grants(p, own, e, func(x Account) (Route, bool) { return p.changes(x, e) })...)
	}
	return readers, writers
}

// Gains lists the accounts that get a permission when the owner, the group, the mode or the ACL of an entry changes. own
// is the account that uses the file, and it may get what is in meant.
func (a *Accounts) Gains(before, after *Entry, own Account, meant fs.FileMode) []Account {
	gained := func(x Account) fs.FileMode { return after.attainable(x) &^ before.attainable(x) }
	var out []Account
	if own.UID != 0 && gained(own)&^meant != 0 {
		out = append(out, own)
	}
	unlisted := a.unlisted(Path{Entries: []*Entry{before, after}}, own)
	for _, x := range slices.Concat([]Account{Anybody}, a.All, unlisted) {
		isOwn := x.UID == own.UID && x.UID != NoID
		if !x.inert() && !isOwn && gained(x) != 0 {
			out = append(out, x)
		}
	}
	return out
}

// attainable returns the permissions that an account has on an entry, or can give to itself as its owner.
func (e *Entry) attainable(x Account) fs.FileMode {
	granted, route := e.Permissions(x)
	if route == AsOwner {
		return Read | Write | Execute
	}
	return granted
}

// changes reports whether an account can change the path through one of its entries.
func (p Path) changes(x Account, e *Entry) (Route, bool) {
	if !e.Mode.IsDir() {
		return e.allows(x, Write)
	}
	route, ok := e.allows(x, Write|Execute)
	if !ok || e == p.Target || route == AsOwner || e.Mode&fs.ModeSticky == 0 {
		return route, ok
	}
	// In a sticky directory, an account can replace only its own entries.
	return route, slices.ContainsFunc(p.Entries, func(child *Entry) bool {
		return child.Parent != nil && child.Parent.Path == e.Path && child.UID == x.UID
	})
}

// grants puts one question about an entry to every account that could have an answer of its own.
func (a *Accounts) grants(p Path, own Account, e *Entry, has func(Account) (Route, bool)) []Grant {
	var out []Grant
	_, open := has(Anybody)
	if open {
		out = append(out, Grant{Anybody, e, AsOther})
	}
	if route, ok := has(own); ok && own.UID != 0 {
		out = append(out, Grant{own, e, route})
	}
	for _, others := range [][]Account{a.All, a.unlisted(p, own)} {
		for _, x := range others {
			if x.inert() || x.UID == own.UID && x.UID != NoID {
				continue
			}
			if route, ok := has(x); ok && (route != AsOther || !open) {
				out = append(out, Grant{x, e, route})
			}
		}
	}
	return out
}

// unlisted returns the accounts that a path's entries name and /etc/passwd does not, and one member of each such group.
func (a *Accounts) unlisted(p Path, own Account) []Account {
	var out []Account
	add := func(group bool, id uint32) {
		x, listed := a.ByID(id)
		x.Name = "user " + x.Name
		if group {
			x = Account{Name: "the members of group " + a.GroupName(id), UID: NoID, Groups: []uint32{id}}
			listed = !a.foreign(id, own)
		}
		if !listed && !slices.ContainsFunc(out, func(have Account) bool { return have.Name == x.Name }) {
			out = append(out, x)
		}
	}
	for _, e := range p.Entries {
		add(false, e.UID)
		add(true, e.GID)
		for _, entry := range e.ACL {
			add(entry.Group, entry.ID)
		}
	}
	return out
}
