package unmanaged

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/access"
)

// rights examines who has access to the files of one server.
type rights struct {
	*run
	s        *Server
	accounts *access.Accounts
	own      access.Account // the server's
}

// withRights calls f for each configured server whose account is known.
func (r *run) withRights(f func(*rights)) {
	r.configured(func(s *Server) {
		x, err := r.rightsOf(s)
		switch {
		case err != nil:
			r.unknown("/etc/passwd, /etc/group", "readable", err)
		case x.own.UID == access.NoID:
			r.pending(s.String(), needsStart(s))
		default:
			before := len(r.out)
			f(x)
			if s.inPod() {
				adviseOnPod(r.out[before:])
			}
		}
	})
}

// rightsOf takes the account from the process, or from the unit of a server that is stopped.
func (r *run) rightsOf(s *Server) (*rights, error) {
	accounts, err := access.ReadAccounts(r.Host)
	if err != nil {
		return nil, err
	}
	x := &rights{run: r, s: s, accounts: accounts, own: access.Account{UID: access.NoID}}
	if s.PID == 0 {
		if u, err := r.Unit(r.ctx, s.Unit); err == nil && u.Properties["User"] != "" {
			x.own, _ = accounts.ByName(u.Properties["User"])
			if gid, ok := accounts.GroupID(u.Properties["Group"]); ok {
				x.own.Groups = append([]uint32{gid}, x.own.Groups...)
			}
		}
		return x, nil
	}
	x.own, _ = accounts.ByID(uint32(s.Process.UIDs[1]))
	x.own.Groups = []uint32{uint32(s.Process.GIDs[1])}
	for _, gid := range s.Process.Groups {
		x.own.Groups = append(x.own.Groups, uint32(gid))
	}
	if s.Container != "" { // The host may have given its number to another account.
		x.own.Name, x.own.Contained = fmt.Sprint(x.own.UID), true
	}
	return x, nil
}

// account returns the user and the group of a server, as a fix names them.
func (r *run) account(s *Server) (user, group string) {
	x, err := r.rightsOf(s)
	if err != nil || x.own.UID == access.NoID || len(x.own.Groups) == 0 {
		return s.Product.Account, s.Product.Account
	}
	return quote(x.own.Name), quote(x.groupName())
}

func (x *rights) groupName() string {
	if x.own.Contained {
		return fmt.Sprint(x.own.Groups[0])
	}
	if x.own.Groups[0] == newGroup {
		return x.own.Name
	}
	return x.accounts.GroupName(x.own.Groups[0])
}

func (x *rights) isOwn(g access.Grant) bool { return g.Account.UID == x.own.UID }

// unchangeable checks that only root can change some files, and only root or the server the others.
func (x *rights) unchangeable(files, renewable []string) {
	const want = "changed only by root"
	if x.own.UID == 0 {
		x.fail(x.s.String(), want, "root can change all files", "# see vault-service-account")
		return
	}
	var found []access.Grant
	var seen []string
	for i, file := range slices.Concat(files, renewable) {
		if slices.Contains(seen, file) {
			continue
		}
		p, err := access.Resolve(x.Host, file)
		if isAbsent(err) && i >= len(files) {
			continue // The server does not need every file that its configuration names.
		}
		if err != nil {
			x.unknown(file, want, err)
			continue
		}
		_, writers := x.accounts.Who(p, x.own)
		if i >= len(files) {
			writers = slices.DeleteFunc(writers, x.isOwn)
		}
		if dir := p.Target.Parent; i < len(files) && p.Target.Mode.IsRegular() && dir.Mode&fs.ModeSticky != 0 && dir.Mode&0o002 != 0 {
			x.fail(file, want, "in "+dir.Path+", where every account can create it once it is gone, as after a boot",
				"# move "+quote(file)+" to a directory that only root can write to")
		}
		found, seen = append(found, writers...), append(seen, file)
	}
	source := list(seen, "")
	if len(found) > 0 && len(seen) > 2 { // The finding names the files that it is about.
		source = fmt.Sprintf("%s and %d more files", seen[0], len(seen)-1)
	}
	if len(seen) > 0 {
		x.hold(len(found) == 0, source, want, cmp.Or(describe(found, "write"), want), x.takeWriting(found)...)
	}
}

// closed checks that no other account can read a file of the server, or replace it. need is what the server itself does
// with it, and accepted reports the accounts that are meant to read it.
func (x *rights) closed(file string, need fs.FileMode, accepted func(access.Account) bool, fix ...string) {
	const want = "closed to other accounts"
	p, err := access.Resolve(x.Host, file)
	if err != nil {
		x.unknown(file, want, err)
		return
	}
	readers, writers := x.accounts.Who(p, x.own)
	readers = slices.DeleteFunc(readers, func(g access.Grant) bool { return x.isOwn(g) || accepted != nil && accepted(g.Account) })
	writers = slices.DeleteFunc(writers, func(g access.Grant) bool {
		return x.isOwn(g) || g.Entry.Path == p.Target.Path && slices.ContainsFunc(readers, func(reader access.Grant) bool {
			return reader.Account.Name == g.Account.Name
		})
	})
	if len(readers)+len(writers) == 0 {
		x.pass(file, want, fmt.Sprintf("mode %04o, and no other account gets to it", p.Target.Mode.Perm()))
		return
	}
	if fix == nil {
		fix = append(x.takeWriting(writers), x.takeReading(readers, need)...)
	}
	x.fail(file, want, strings.Join(unique([]string{describe(readers, "read"), describe(writers, "write")}), "; "), fix...)
}

// describe says who has access: "read access for alex to /etc/key.pem (mode 0640, by an ACL)".
func describe(grants []access.Grant, verb string) string {
	var out []string
	for _, of := range byEntry(grants) {
		var names, routes []string
		for _, g := range of {
			names, routes = append(names, g.Account.Name), append(routes, g.Route.String())
		}
		e := of[0].Entry
		out = append(out, fmt.Sprintf("%s access for %s to %s (mode %04o, %s)",
			verb, list(unique(names), ""), e.Path, e.Mode.Perm(), list(unique(routes), "")))
	}
	return list(out, "")
}

// byEntry groups grants, and keeps their order: directories come before what is in them.
func byEntry(grants []access.Grant) [][]access.Grant {
	var out [][]access.Grant
	place := map[string]int{}
	for _, g := range grants {
		i, ok := place[g.Entry.Path]
		if !ok {
			i, place[g.Entry.Path], out = len(out), len(out), append(out, nil)
		}
		out[i] = append(out[i], g)
	}
	return out
}

// realPath returns a path without links, or the path itself if it cannot be followed.
func (r *run) realPath(file string) string {
	if p, err := access.Resolve(r.Host, file); err == nil {
		return p.Target.Path
	}
	return file
}

func isAbsent(err error) bool { return errors.Is(err, fs.ErrNotExist) }
