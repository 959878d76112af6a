package unmanaged

import (
	"cmp"
	"io/fs"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/access"
)

// The ids that stand for an account and a group that the fix creates.
const (
	newUser  = access.NoID - 1
	newGroup = access.NoID - 1
)

// handOver begins the command with which a unit gives the server what root has written since the fix was applied.
var handOver = []string{"chown", "-R"}

// leaveRoot returns the fix that lets a server run as an account of its own, which needs access to all that the server
// uses. If any part is doubtful, the whole fix is a comment: half of it would keep the server from starting.
func (x *rights) leaveRoot() []string {
	s, name := x.s, x.s.Product.Account
	if s.Container != "" {
		return x.dropIn(s, "User="+name)
	}
	next := &rights{run: x.run, s: s, accounts: x.accounts}
	var fix []string
	var listed bool
	if next.own, listed = x.accounts.ByName(name); !listed {
		gid, groupListed := x.accounts.GroupID(name)
		option := "--gid " + name
		if !groupListed {
			gid, option = newGroup, "--user-group"
		}
		next.own = access.Account{Name: name, UID: newUser, Groups: []uint32{gid}}
		fix = append(fix, "id "+name+" || useradd --system "+option+" --no-create-home --shell /usr/sbin/nologin "+name)
	}
	settings := []string{"User=" + name, "Group=" + next.groupName()}
	commands, owned, doubt := next.openFiles()
	fix = append(fix, commands...)
	if len(owned) > 0 {
		owner := name
		if next.hasPrivateGroup() { // Other members would get what the modes allow the group.
			owner += ":" + next.groupName()
		}
		command := strings.Join(handOver, " ") + " " + quote(owner) + " " + quote(owned...)
		fix, settings = append(fix, command), append(settings, "ExecStartPre=+"+command)
		if !isPlainWord(strings.Join(owned, "")) || strings.Contains(command, "%") {
			doubt = "write the paths in ExecStartPre as systemd reads them"
		}
	}
	if capabilities := capabilityNames(s.neededCapabilities()); len(capabilities) > 0 {
		settings = append(settings, "AmbientCapabilities="+strings.Join(capabilities, " "), "LimitMEMLOCK=infinity")
	}
	fix = append(fix, "# check that the account can write to the file of every audit device: a sealed server shows none of them",
		"# check that the tool that renews the keys gives the new ones the same group")
	if len(owned) > 0 {
		fix = append(fix, "# remove the line ExecStartPre after the first restart, because it walks all the data at every start")
	}
	fix = append(fix, x.dropIn(s, settings...)...)
	doubt = cmp.Or(doubt, x.needsRoot(), next.hasOtherUsers())
	if doubt != "" {
		return unsure(doubt+", then:", fix...)
	}
	return fix
}

// openFiles returns the commands that let the account read what the server reads, through every directory and link on
// the way, and lists what the account must own. doubt says what a person has to do first.
func (x *rights) openFiles() (fix, owned []string, doubt string) {
	s := x.s
	needs := map[string]fs.FileMode{}
	var entries []*access.Entry
	visit := func(file string, need fs.FileMode) *access.Entry {
		p, err := access.Resolve(x.Host, file)
		if err != nil {
			doubt = "check that the account can use " + quote(file)
			return nil
		}
		if p.Target.Mode.IsDir() && need != 0 {
			need |= access.Execute
		}
		for _, e := range p.Entries {
			if _, seen := needs[e.Path]; !seen && e.Mode&fs.ModeSymlink == 0 {
				entries = append(entries, e)
			}
			if e.Path == p.Target.Path {
				needs[e.Path] |= need
			} else {
				needs[e.Path] |= access.Execute
			}
		}
		return p.Target
	}
	for _, file := range slices.Concat(x.programs(s), x.plugins(s)) {
		info, _ := x.Stat(file)
		visit(file, access.Read|info.Mode>>6&access.Execute)
	}
	trusted := slices.DeleteFunc(x.trustedFiles(s), func(file string) bool { return !x.exists(file) })
	for _, file := range slices.Concat(s.Paths, s.configFiles(), x.secretFiles(s), trusted) {
		visit(file, access.Read)
	}
	_, storage := s.Storage()
	for _, dir := range x.written(s) {
		e := visit(dir, 0)
		if e == nil {
			continue
		}
		names, _ := x.ReadDir(e.Path)
		holdsTrusted := slices.ContainsFunc(entries, func(other *access.Entry) bool {
			return other.Parent != nil && other.Parent.Path == e.Path
		})
		if dir == storage && !x.holdsOnlyData(e.Path) || dir != storage && (holdsTrusted || x.isShared(e, names)) {
			doubt = "move what the server writes in " + quote(dir) + " to a directory of its own"
			continue // Not even a comment may offer to give it away.
		}
		owned = append(owned, e.Path)
	}
	for _, e := range entries {
		if slices.Contains(owned, e.Path) {
			continue
		}
		c := x.change(e)
		c.keep(needs[e.Path])
		if len(c.commands) > 0 && (e.ReadOnly || x.isHome(e.Path)) {
			doubt = "move the server's files out of " + quote(e.Path)
		}
		if c.widens() != "" {
			doubt = "let the account, and nobody else, use " + quote(e.Path)
		}
		fix = append(fix, c.fix()...)
	}
	return fix, owned, doubt
}

// needsRoot says what else may depend on root, or returns "".
func (x *rights) needsRoot() string {
	s := x.s
	if s.Unit == "" { // Nothing would start it as the account, which would have the files nevertheless.
		return "prepare a service that starts the server as " + s.Product.Account
	}
	if other := x.otherProgram(s); other != "" {
		return "check that " + other + " works without root"
	}
	if device := x.device(s); device != "" {
		return "give the account access to " + device
	}
	for _, file := range x.mentionedPaths(s) {
		info, _ := x.Stat(file)
		isOwn := file == s.Setting("listener.unix.address")
		if info.Mode&fs.ModeSocket != 0 && !isOwn { // The other end may also ask who connects, as PostgreSQL does.
			return "check that the account can use the socket " + quote(file)
		}
	}
	if dirs := x.cloudCredentials(cmp.Or(x.own.Home, "/root")); len(dirs) > 0 {
		return "check that the seal and the storage do not need the credentials in " + quote(dirs...)
	}
	for _, log := range x.openLogs(s) {
		if rule, ok := x.rotationOf(log); ok && rule.namesOwner {
			return "let " + quote(rule.file) + " create the new log for the account"
		}
	}
	return ""
}

// hasOtherUsers says what to do if another program runs as the account, since it would get the server's keys and data.
// Otherwise it returns "".
func (x *rights) hasOtherUsers() string {
	processes, _ := x.Processes()
	for _, p := range processes {
		if p.UID == uint64(x.own.UID) {
			return "run " + quote(p.Name) + " as another account than " + quote(x.own.Name)
		}
	}
	return ""
}

// neededCapabilities are those that a server needs as an unprivileged account.
func (s *Server) neededCapabilities() uint64 {
	var set uint64
	if s.Product.ID == "vault" && !isTrue(s.Setting("disable_mlock")) {
		set |= ipcLock
	}
	if slices.ContainsFunc(s.ports(), func(port uint16) bool { return port < 1024 }) {
		set |= bindService
	}
	return set
}
