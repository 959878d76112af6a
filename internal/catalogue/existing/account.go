package existing

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

// ServerFound is the control whose observations name the servers.
const ServerFound = "server-found"

var serverFound = check{
	id: ServerFound,
	verify: func(r *run) {
		const source, want = "/proc, systemd", "one Vault or OpenBao server"
		if len(r.servers) == 0 {
			r.fail(source, want, "no Vault or OpenBao server runs on this host, and no unit starts one: install and start it, then check again", "# install and start the server, then check again")
			return
		}
		names := make([]string, len(r.servers))
		live := 0
		for i, s := range r.servers {
			names[i] = strings.Join(append([]string{s.String()}, s.Paths...), ", ")
			if s.PID != 0 {
				live++
			}
			if s.Dev {
				r.fail(s.String(), "a server with a configuration", "started with -dev: unsealed, and all data in memory", "# start the server with -config=FILE instead of -dev")
			}
		}
		got := strings.Join(names, "; ")
		if live == 0 {
			r.unknown(got, want, errors.New(needsStart(r.servers[0])))
			return
		}
		r.hold(live == 1, source, want, got, "# move all servers but one to other machines")
	},
}

// Capabilities by their number in capability(7).
const (
	bindService = 1 << 10
	ipcLock     = 1 << 14
	syslog      = 1 << 34
)

// auditReader is the unit of Strongroom's nodes that watches the audit log, which only the server's account can read.
const auditReader = "hostcheck-audit.service"

var unprivileged = check{
	id: "server-unprivileged",
	verify: func(r *run) {
		processes, err := r.Processes()
		if err != nil {
			r.unknown("/proc", "readable", err)
			return
		}
		r.running(func(s *Server) {
			p, source := s.Process, fmt.Sprintf("/proc/%d/status", s.PID)
			if slices.Contains(p.UIDs[:], 0) {
				r.fail(source+" Uid", "an unprivileged account", "root", r.leaveRoot(s)...)
				return
			}
			user, _ := r.account(s)
			r.pass(source+" Uid", "an unprivileged account", user)
			capabilities := s.capabilities()
			r.hold(p.CapPermitted&^(bindService|ipcLock|syslog) == 0, source+" CapPrm", "none but cap_ipc_lock, cap_syslog and cap_net_bind_service",
				fmt.Sprintf("%#x", p.CapPermitted),
				r.dropIn(s, "CapabilityBoundingSet=", "CapabilityBoundingSet="+capabilities, "AmbientCapabilities=", "AmbientCapabilities="+capabilities)...)
			var others []string
			for _, o := range processes {
				if o.UID == p.UIDs[1] && o.ControlGroup != p.ControlGroup && !strings.HasSuffix(o.ControlGroup, "/"+auditReader) {
					others = append(others, fmt.Sprintf("%s (process %d)", o.Name, o.PID))
				}
			}
			r.hold(len(others) == 0, "/proc/*/status Uid", "no other programs of "+user, list(others, "none"), "# run them as another account, by User= of their units")
		})
	},
}

// capabilities are those that a server needs as an unprivileged account.
func (s *Server) capabilities() string {
	var names []string
	if s.Product.ID == "vault" && !isTrue(s.Setting("disable_mlock")) {
		names = append(names, "CAP_IPC_LOCK")
	}
	if slices.ContainsFunc(s.ports(), func(port uint16) bool { return port < 1024 }) {
		names = append(names, "CAP_NET_BIND_SERVICE")
	}
	return strings.Join(names, " ")
}

// leaveRoot returns the commands that let a server run as an account of its own, which needs access to all that root had.
func (r *run) leaveRoot(s *Server) []string {
	if s.Container != "" {
		return r.dropIn(s, "User="+s.Product.Account)
	}
	name := s.Product.Account
	fix := []string{"id " + name + " || useradd --system --user-group --no-create-home --shell /usr/sbin/nologin " + name}
	if _, dir := s.Storage(); dir != "" {
		fix = append(fix, fmt.Sprintf("chown -R %s:%[1]s %s", name, quote(dir)))
	}
	for _, log := range r.openLogs(s) {
		fix = append(fix, fmt.Sprintf("chown %s:%[1]s %s", name, quote(log)))
	}
	reads := append(s.configFiles(), s.keyFiles()...)
	for _, file := range slices.Clone(reads) {
		if info, err := r.Stat(path.Dir(file)); err == nil && info.Mode.Perm()&0o1 == 0 && !slices.Contains(reads, path.Dir(file)) {
			reads = append(reads, path.Dir(file))
		}
	}
	if len(reads) > 0 {
		fix = append(fix, fmt.Sprintf("chgrp %s %s && chmod g+rX %[2]s", name, quote(reads...)))
	}
	settings := []string{"User=" + name, "Group=" + name}
	if capabilities := s.capabilities(); capabilities != "" {
		settings = append(settings, "AmbientCapabilities="+capabilities, "LimitMEMLOCK=infinity")
	}
	return append(fix, r.dropIn(s, settings...)...)
}

// account returns the user and the group of a server: names, or numbers for those of a container, which the host may have given to others.
func (r *run) account(s *Server) (user, group string) {
	if s.Container != "" {
		return fmt.Sprint(s.Process.UIDs[1]), fmt.Sprint(s.Process.GIDs[1])
	}
	if s.PID != 0 {
		return r.nameOf("/etc/passwd", s.Process.UIDs[1]), r.nameOf("/etc/group", s.Process.GIDs[1])
	}
	unit, _ := r.Unit(r.ctx, s.Unit)
	user = cmp.Or(unit.Properties["User"], s.Product.Account)
	return user, cmp.Or(unit.Properties["Group"], user)
}

func (r *run) nameOf(file string, id uint64) string {
	number := fmt.Sprint(id)
	text, _ := r.ReadFile(file)
	for line := range strings.Lines(string(text)) {
		if f := strings.Split(line, ":"); len(f) > 2 && f[2] == number {
			return f[0]
		}
	}
	return number
}

// list joins names, or says that there are none.
func list(names []string, none string) string {
	const most = 12
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return cmp.Or(strings.Join(names, ", "), none)
}

var handOver = []string{"/bin/chown", "-R"}
