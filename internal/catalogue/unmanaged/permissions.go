package unmanaged

import (
	"encoding/binary"
	"encoding/hex"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/access"
)

// The fixes in this file take access to the server's files from other accounts.

// hasPrivateGroup reports whether the server's group has no other members.
func (x *rights) hasPrivateGroup() bool {
	return len(x.own.Groups) > 0 && x.own.Groups[0] != 0 && !x.accounts.Shared(x.own.Groups[0], x.own)
}

// isDynamic reports whether systemd chooses the id of the server's account at each start.
func (x *rights) isDynamic() bool {
	const first, last = 61184, 65519
	if x.s.Unit == "" || x.own.UID < first || x.own.UID > last {
		return false
	}
	u, _ := x.Unit(x.ctx, x.s.Unit)
	return u.Properties["DynamicUser"] == "yes"
}

// capabilityText writes the attribute security.capability as setcap reads it, with only the capabilities in a mask.
func capabilityText(attribute string, mask uint64) string {
	b, _ := hex.DecodeString(attribute)
	b = append(b, make([]byte, 20)...) // Version 1 has no upper halves.
	word := func(i int) uint64 { return uint64(binary.LittleEndian.Uint32(b[4*i:])) }
	effective := map[bool]string{true: "e"}[word(0)&1 != 0]
	var clauses []string
	for flag, set := range map[string]uint64{"p": word(1) | word(3)<<32, "i": word(2) | word(4)<<32} {
		if names := capabilityNames(set & mask); len(names) > 0 {
			clauses = append(clauses, strings.ToLower(strings.Join(names, ","))+"+"+effective+flag)
		}
	}
	if slices.Sort(clauses); len(clauses) == 0 {
		return "="
	}
	return strings.Join(clauses, " ")
}

func isOwner(g access.Grant) bool { return g.Route == access.AsOwner }

// takeWriting returns the fix for accounts that can write to entries.
func (x *rights) takeWriting(writers []access.Grant) []string {
	var fix []string
	for _, grants := range byEntry(writers) {
		e := grants[0].Entry
		if reason := x.whyNotOurs(e); reason != "" {
			fix = append(fix, "# move the files out of "+quote(e.Path)+", "+reason)
			continue
		}
		c := x.change(e)
		had, _ := e.Permissions(x.own)
		if slices.ContainsFunc(grants, isOwner) {
			c.chown(root)
		}
		if e.Mode&0o022 != 0 { // With an ACL this sets the mask, which covers all entries.
			c.chmod("go-w", c.Mode&^0o022)
		}
		c.keep(had &^ access.Write)
		switch service := x.serviceIn(grants); {
		case service != "":
			fix = append(fix, unsure("if the service of the account "+service+" does not need to write there:", c.fix()...)...)
		case slices.Contains(x.s.Process.Environment, x.s.Product.EnvPrefix+"ENABLE_FILE_PERMISSIONS_CHECK"):
			fix = append(fix, unsure("the server's own check of permissions requires that it owns its files, so "+
				"first remove "+x.s.Product.EnvPrefix+"ENABLE_FILE_PERMISSIONS_CHECK:", c.fix()...)...)
		default:
			fix = append(fix, c.fix()...)
		}
	}
	if len(fix) > 0 && x.s.Container != "" {
		fix = append(fix, "# the official images take their directories back at each start, unless SKIP_CHOWN is set")
	}
	return fix
}

// takeReading returns the fix for accounts that can read one entry.
func (x *rights) takeReading(readers []access.Grant, need fs.FileMode) []string {
	if len(readers) == 0 {
		return nil
	}
	e := readers[0].Entry
	if e.Mode.IsDir() && !x.holdsOnlyData(e.Path) {
		return []string{"# move the data out of " + quote(e.Path) + ", which has other files too, into a directory with mode 0700"}
	}
	c := x.change(e)
	if slices.ContainsFunc(readers, isOwner) {
		c.chown(map[bool]access.Account{false: root, true: x.own}[need&access.Write != 0])
	}
	if e.Mode&0o070 != 0 && x.accounts.Shared(e.GID, x.own) { // The former owner may be a member too.
		c.leaveGroup(need)
	}
	for _, entry := range e.ACL {
		ofFile := entry.Group && entry.ID == e.GID
		ofOthers := entry.Group && x.accounts.Shared(entry.ID, x.own) || !entry.Group && entry.ID != x.own.UID
		if ofOthers && !ofFile {
			c.removeFromACL(entry)
		}
	}
	c.Mode &^= 0o007 // The server gets its own access before it loses that of all accounts.
	c.keep(need)
	if e.Mode&0o007 != 0 {
		c.do("chmod o=")
	}
	if service := x.serviceIn(readers); service != "" {
		return unsure("first make sure that the service of the account "+service+" does not need it:", c.fix()...)
	}
	if isOfTheSystem(e.Path) {
		return unsure("other programs may read "+quote(e.Path)+", so give the server a file of its own. If none does:", c.fix()...)
	}
	return c.fix()
}

// isOfTheSystem reports whether a file is one with settings for all programs, such as /etc/environment.
func isOfTheSystem(file string) bool {
	return slices.Contains([]string{"/etc", "/etc/default", "/etc/sysconfig"}, path.Dir(file)) && !mentionsServer(file)
}

// firstPerson is the lowest id that distributions give to people.
const firstPerson = 1000

// serviceIn names a service's account that was given access on purpose, or returns "". It may depend on that.
func (x *rights) serviceIn(grants []access.Grant) string {
	for _, g := range grants {
		if !x.isOwn(g) && g.Route != access.AsOther && (g.Account.UID < firstPerson || cannotLogIn(g.Account)) {
			return g.Account.Name
		}
	}
	return ""
}

func cannotLogIn(a access.Account) bool {
	return path.Base(a.Shell) == "nologin" || path.Base(a.Shell) == "false"
}

// whyNotOurs says why a fix must not take a directory from those who write to it. It returns "" if it may.
func (x *rights) whyNotOurs(e *access.Entry) string {
	if !e.Mode.IsDir() {
		return ""
	}
	names, err := x.ReadDir(e.Path)
	if slices.ContainsFunc(x.written(x.s), func(dir string) bool { return x.realPath(dir) == e.Path }) ||
		slices.ContainsFunc(names, func(name string) bool { return path.Ext(name) == ".log" }) {
		return "in which the server keeps its own"
	}
	if err != nil || x.isShared(e, names) {
		return "which others use too"
	}
	return ""
}

// isShared reports whether a directory serves others than the server. One that is not named after the server is its own
// only if it holds nothing but the server's files.
func (x *rights) isShared(e *access.Entry, names []string) bool {
	if e.Mode&fs.ModeSticky != 0 || x.isHome(e.Path) {
		return true
	}
	files := slices.Concat(x.s.configFiles(), x.secretFiles(x.s), x.trustedFiles(x.s), x.plugins(x.s), x.written(x.s))
	for _, name := range names {
		child := path.Join(e.Path, name)
		used := slices.ContainsFunc(files, func(file string) bool { _, in := below(file, child); return in })
		info, err := x.Lstat(child)
		if !used && (err != nil || !mentionsServer(child) || info.UID != 0 && info.UID != x.own.UID && info.UID != e.UID) {
			return true
		}
	}
	// The system's own directories get more users later.
	return !mentionsServer(e.Path) && (strings.Count(e.Path, "/") < 2 || systemDirectory[e.Path])
}

var systemDirectory = map[string]bool{
	"/usr/bin": true, "/usr/sbin": true, "/usr/local": true, "/usr/local/bin": true, "/usr/local/sbin": true,
	"/usr/local/etc": true, "/var/lib": true, "/var/log": true, "/var/opt": true, "/etc/ssl": true, "/etc/opt": true,
}

// isHome reports whether a directory is the home of root or of a person, also of one as whom the server runs.
func (x *rights) isHome(dir string) bool {
	return slices.ContainsFunc(x.accounts.All, func(a access.Account) bool {
		return (a.UID != x.own.UID || !x.isDedicated() || a.UID == 0) && path.Clean(a.Home) == dir && dir != "/" && !cannotLogIn(a)
	})
}

// dataNames are the entries that the storage types raft and file make, and the one that a new file system has.
var dataNames = strings.Fields(
	"audit auth core index logical lost+found namespaces node-id raft sys vault.db vault.db.lock wal")

// holdsOnlyData reports whether a directory contains nothing but the server's storage.
func (x *rights) holdsOnlyData(dir string) bool {
	names, err := x.ReadDir(dir)
	kind, _ := x.s.Storage()
	return err == nil && !x.isHome(dir) && (kind == "pebbledb" && mentionsServer(dir) ||
		!slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(dataNames, name) }))
}
