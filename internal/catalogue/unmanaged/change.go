package unmanaged

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// change collects the commands that change the owner, the mode or the ACL of one file. Each command is also applied to a
// copy of the file's entry. The copy shows whether the server keeps the access that it needs, and whether anybody gains
// access.
type change struct {
	*rights
	access.Entry
	before   *access.Entry
	commands []string
	chowned  bool
	granted  bool        // The server needs access by its id or that of its group.
	meant    fs.FileMode // what the server may gain
}

func (x *rights) change(e *access.Entry) *change {
	c := &change{rights: x, Entry: *e, before: e}
	c.ACL = slices.Clone(e.ACL)
	return c
}

var root = access.Account{Name: "root"}

func (c *change) do(command string) { c.commands = append(c.commands, command+" "+quote(c.Path)) }

func (c *change) chown(a access.Account) {
	c.do("chown " + quote(a.Name))
	c.UID = a.UID
	c.chowned = true
}

func (c *change) chgrp(name string, gid uint32) {
	c.do("chgrp " + quote(name))
	if i := slices.IndexFunc(c.ACL, c.isOfFileGroup); i >= 0 {
		c.ACL[i].ID = gid
	}
	c.GID = gid
	c.chowned = true
}

func (c *change) isOfFileGroup(entry host.ACLEntry) bool { return entry.Group && entry.ID == c.GID }

func (c *change) chmod(argument string, result fs.FileMode) {
	c.do("chmod " + argument)
	c.Mode = result
}

// groupBits are the permissions of the file's group. With an ACL they are the mask, which limits all its entries.
func (c *change) groupBits() fs.FileMode { return c.Mode >> 3 & 0o7 }

// letters writes permissions as chmod and setfacl read them.
func letters(permissions fs.FileMode) string {
	return strings.ReplaceAll(permissions.String()[7:], "-", "")
}

// setfacl returns the command for a change that c.ACL already shows. Without -n, setfacl would widen the mask to all
// that any entry names.
func (c *change) setfacl() string {
	var named fs.FileMode
	for _, entry := range c.ACL {
		named |= entry.Permissions
	}
	if named&^c.groupBits() != 0 {
		return "setfacl -n"
	}
	c.Mode = c.Mode&^0o070 | named<<3
	return "setfacl"
}

func (c *change) removeFromACL(entry host.ACLEntry) {
	c.ACL = slices.DeleteFunc(c.ACL, func(other host.ACLEntry) bool { return other == entry })
	kind := "u"
	if entry.Group {
		kind = "g"
	}
	c.do(fmt.Sprintf("%s -x %s:%d", c.setfacl(), kind, entry.ID))
}

// addToACL gives the server's account an entry of its own.
func (c *change) addToACL(need fs.FileMode) {
	switch missing := need &^ c.groupBits(); {
	case len(c.ACL) == 0:
		c.ACL = []host.ACLEntry{{Group: true, ID: c.GID, Permissions: c.groupBits()}}
		c.Mode |= missing << 3
	case missing != 0:
		c.chmod("g+"+letters(missing), c.Mode|missing<<3)
	}
	c.ACL = slices.DeleteFunc(c.ACL, func(entry host.ACLEntry) bool { return !entry.Group && entry.ID == c.own.UID })
	c.ACL = slices.Insert(c.ACL, 0, host.ACLEntry{ID: c.own.UID, Permissions: need})
	c.do(c.setfacl() + " -m " + quote("u:"+c.own.Name+":"+letters(need)))
}

// leaveGroup takes the file from a group that has other members. The server does not inherit what only they could do.
func (c *change) leaveGroup(need fs.FileMode) {
	if !c.hasPrivateGroup() {
		c.chgrp("root", 0)
		return
	}
	had, _ := c.Permissions(c.own)
	if extra := c.groupBits() &^ (had | need); extra != 0 {
		c.chmod("g-"+letters(extra), c.Mode&^(extra<<3))
	}
	c.chgrp(c.groupName(), c.own.Groups[0])
}

// keep gives the server permissions that it lacks: through its group if that exposes the file to nobody and takes it
// from nobody, and otherwise through an ACL.
func (c *change) keep(need fs.FileMode) {
	c.meant |= need
	if have, _ := c.Permissions(c.own); have&need == need || c.own.UID == 0 {
		return
	}
	c.granted = true
	// The members of the file's group have the rights of all others afterwards.
	groupMatters := c.groupBits() != c.Mode&0o7
	switch {
	case c.UID == c.own.UID:
		c.chmod("u+"+letters(need), c.Mode|need<<6)
	case len(c.ACL) > 0 || !c.hasPrivateGroup() || c.GID != 0 && c.GID != c.own.Groups[0] && groupMatters:
		c.addToACL(need)
	default:
		if c.GID != c.own.Groups[0] {
			c.chgrp(c.groupName(), c.own.Groups[0])
		}
		c.chmod("g="+letters(need), c.Mode&^0o070|need<<3)
	}
}

// widens names the accounts that would gain access by the commands, or returns "".
func (c *change) widens() string {
	var names []string
	for _, a := range c.accounts.Gains(c.before, &c.Entry, c.own, c.meant) {
		names = append(names, a.Name)
	}
	return oneLine(list(names, ""))
}

// fix returns the commands as one line that stops at the first error, after those that install what it needs.
func (c *change) fix() []string {
	if len(c.commands) == 0 {
		return nil
	}
	if who := c.widens(); who != "" {
		return []string{"# set the owner, the mode and the ACL of " + quote(c.Path) + " by hand, so that only root and " +
			"the server can use it: the usual commands would give more access to " + who}
	}
	if c.granted && c.isDynamic() {
		return []string{"# the id of a DynamicUser can change, so let systemd pass " + quote(c.Path) +
			" to the server by LoadCredential=, and then close it to all but root"}
	}
	var install []string
	if c.chowned && c.Mode.IsRegular() {
		attribute, err := c.FileCapability(c.Path)
		if err != nil {
			return unsure("note what getcap prints for this file, and set it again afterwards:", c.commands...)
		}
		if attribute != "" { // The kernel removes capabilities when the owner or the group changes.
			c.do("setcap " + quote(capabilityText(attribute, ^uint64(0))))
			install = c.needs("setcap", "libcap2-bin", "libcap")
		}
	}
	line := strings.Join(c.commands, " && ")
	if strings.Contains(line, "setfacl ") {
		install = append(install, c.needs("setfacl", "acl", "acl")...)
	}
	if c.ReadOnly {
		return unsure("this file system is read-only, so make the change where the file comes from:", line)
	}
	return append(install, line)
}
