package access

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Account is somebody whose rights the kernel checks.
type Account struct {
	Name   string
	UID    uint32
	Groups []uint32 // the primary group first
	Home   string
	Shell  string
	// Contained is set for a process in a container. It gets to its files through mounts, so the directories above
	// them on the host do not stop it.
	Contained bool

	placeholder bool
}

// NoID is an id that no file and no process can have.
const NoID = ^uint32(0)

// Anybody stands for every account that has no special rights, including those of a directory service.
var Anybody = Account{Name: "every account", UID: NoID}

// Accounts are the accounts and groups in a host's /etc/passwd and /etc/group.
type Accounts struct {
	All    []Account
	groups map[uint32]string
}

// ReadAccounts reads the accounts of a host. The result is shared by all checks of a run.
func ReadAccounts(h host.Host) (*Accounts, error) {
	type result struct {
		accounts *Accounts
		err      error
	}
	r := host.Derive(h, "accounts", func(h host.Host) result {
		passwd, err := h.ReadFile("/etc/passwd")
		if err != nil {
			return result{err: err}
		}
		group, err := h.ReadFile("/etc/group")
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return result{err: err}
		}
		accounts := parseAccounts(string(passwd), string(group))
		if processes, err := h.Processes(); err == nil {
			accounts.markPlaceholders(processes)
		}
		return result{accounts: accounts}
	})
	return r.accounts, r.err
}

// parseAccounts skips the lines that the C library skips too.
func parseAccounts(passwd, group string) *Accounts {
	out := &Accounts{groups: map[uint32]string{}}
	memberships := map[string][]uint32{}
	for line := range strings.Lines(group) {
		f := strings.Split(strings.TrimSpace(line), ":")
		gid, ok := idAt(f, 2)
		if !ok {
			continue
		}
		if _, repeated := out.groups[gid]; !repeated {
			out.groups[gid] = f[0]
		}
		for member := range strings.SplitSeq(strings.Join(f[3:], ""), ",") {
			member = strings.TrimSpace(member)
			memberships[member] = append(memberships[member], gid)
		}
	}
	for line := range strings.Lines(passwd) {
		f := append(strings.Split(strings.TrimSpace(line), ":"), "", "", "")
		uid, hasUID := idAt(f, 2)
		gid, hasGID := idAt(f, 3)
		if hasUID && hasGID {
			groups := append([]uint32{gid}, memberships[f[0]]...)
			out.All = append(out.All, Account{Name: f[0], UID: uid, Groups: groups, Home: f[5], Shell: f[6]})
		}
	}
	return out
}

func idAt(fields []string, i int) (uint32, bool) {
	if i >= len(fields) || fields[0] == "" || fields[0][0] == '#' {
		return 0, false
	}
	id, err := strconv.ParseUint(fields[i], 10, 32)
	return uint32(id), err == nil
}

// ByID returns an account. One that /etc/passwd does not list has its number as its name, and no groups.
func (a *Accounts) ByID(uid uint32) (account Account, listed bool) {
	if i := slices.IndexFunc(a.All, func(x Account) bool { return x.UID == uid }); i >= 0 {
		return a.All[i], true
	}
	return Account{Name: fmt.Sprint(uid), UID: uid}, false
}

// ByName returns an account by its name or its number.
func (a *Accounts) ByName(name string) (account Account, listed bool) {
	if i := slices.IndexFunc(a.All, func(x Account) bool { return x.Name == name }); i >= 0 {
		return a.All[i], true
	}
	if uid, err := strconv.ParseUint(name, 10, 32); err == nil {
		return a.ByID(uint32(uid))
	}
	return Account{Name: name, UID: NoID}, false
}

// GroupName returns the name of a group, or its number if /etc/group does not list it.
func (a *Accounts) GroupName(gid uint32) string {
	if name, ok := a.groups[gid]; ok {
		return name
	}
	return fmt.Sprint(gid)
}

// GroupID returns the id of a group with this name or number.
func (a *Accounts) GroupID(name string) (uint32, bool) {
	for gid, have := range a.groups {
		if have == name {
			return gid, true
		}
	}
	gid, err := strconv.ParseUint(name, 10, 32)
	return uint32(gid), err == nil
}

// Shared reports whether a group has members besides root and one account. A group that /etc/group does not list may
// have any members, unless it is the primary group of that account.
func (a *Accounts) Shared(gid uint32, besides Account) bool {
	if a.foreign(gid, besides) {
		return true
	}
	return slices.ContainsFunc(a.All, func(x Account) bool {
		return !x.inert() && x.UID != besides.UID && slices.Contains(x.Groups, gid)
	})
}

// foreign reports whether the members of a group are kept elsewhere, as in LDAP. A container's or a dynamic account's
// own group is not listed either, but has no other members.
func (a *Accounts) foreign(gid uint32, own Account) bool {
	_, listed := a.groups[gid]
	return !listed && gid != 0 && (len(own.Groups) == 0 || own.Groups[0] != gid)
}

// inert reports whether an account's access needs no report. Root can do everything anyway.
func (x Account) inert() bool { return x.UID == 0 || x.placeholder }

// placeholders are accounts that distributions create for tradition's sake, some of them in the groups root, bin or adm.
var placeholders = []string{"adm", "bin", "halt", "operator", "shutdown", "sync", "sys"}

// markPlaceholders marks those of them as which no process runs.
func (a *Accounts) markPlaceholders(processes []host.ProcessSummary) {
	const lastPlaceholder = 11
	for i := range a.All {
		x := &a.All[i]
		x.placeholder = x.UID <= lastPlaceholder && slices.Contains(placeholders, x.Name) &&
			!strings.HasSuffix(x.Shell, "sh") &&
			!slices.ContainsFunc(processes, func(p host.ProcessSummary) bool { return p.UID == uint64(x.UID) })
	}
}
