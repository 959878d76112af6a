package unmanaged

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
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

	harmless = bindService | ipcLock | syslog
)

// capabilityNames names the capabilities of a set. systemd and setcap accept a number in place of a name.
func capabilityNames(set uint64) []string {
	names := map[uint64]string{bindService: "CAP_NET_BIND_SERVICE", ipcLock: "CAP_IPC_LOCK", syslog: "CAP_SYSLOG"}
	var out []string
	for bit := range 64 {
		if set&(1<<bit) != 0 {
			out = append(out, cmp.Or(names[1<<bit], strconv.Itoa(bit)))
		}
	}
	return out
}

// fileKeeper matches the control groups in which Strongroom's nodes work on files that only the server's account can open.
var fileKeeper = regexp.MustCompile(`^/system\.slice/(hostcheck-audit|hostcheck-syslog|strongroom-rotate|[^/]+\.slice/hostcheck-raft@[^/]+)\.service$`)

var unprivileged = check{
	id: "vault-service-account",
	verify: func(r *run) {
		processes, err := r.Processes()
		if err != nil {
			r.unknown("/proc", "readable", err)
			return
		}
		r.running(func(s *Server) {
			x, err := r.rightsOf(s)
			if err != nil {
				r.unknown("/etc/passwd, /etc/group", "readable", err)
				return
			}
			p, source := s.Process, fmt.Sprintf("/proc/%d/status", s.PID)
			if slices.Contains(p.UIDs[:], 0) {
				r.fail(source+" Uid", "an unprivileged account", "root", x.leaveRoot()...)
				return
			}
			r.hold(x.isDedicated(), source+" Uid", "an unprivileged account of its own", x.own.Name,
				"# create an account for the server alone, give it the server's files, and start the server as that account")
			x.hasOnlyHarmlessCapabilities(source + " CapPrm")
			if s.Container == "" { // whose accounts and groups are its own
				x.cannotBecomeRoot(source)
			}
			x.runsAlone(processes)
		})
	},
}

func (x *rights) hasOnlyHarmlessCapabilities(source string) {
	const want = "none but cap_ipc_lock, cap_syslog and cap_net_bind_service"
	permitted := x.s.Process.CapPermitted
	got := fmt.Sprintf("%#x", permitted)
	if permitted&^harmless == 0 {
		x.pass(source, want, got)
		return
	}
	x.fail(source, want, got, x.dropCapabilities()...)
}

// isDedicated reports whether the server's account is neither a person's nor one that the system gives to many services.
func (x *rights) isDedicated() bool {
	if x.own.Contained || mentionsServer(x.own.Name) {
		return true
	}
	person := x.own.UID >= firstPerson && x.own.Shell != "" && !cannotLogIn(x.own)
	return !person && !slices.Contains([]string{"apache", "daemon", "nginx", "nobody", "www-data"}, x.own.Name)
}

// powerfulGroups let their members become root, or read the disks or the password hashes.
var powerfulGroups = strings.Fields("admin disk docker incus-admin kmem libvirt lxd root shadow sudo wheel")

// cannotBecomeRoot checks the groups of the process and the rules of sudo.
func (x *rights) cannotBecomeRoot(source string) {
	const want = "no group and no rule of sudo that leads to root"
	var found []string
	names := []string{regexp.QuoteMeta(x.own.Name), "#" + fmt.Sprint(x.own.UID), "ALL"}
	for _, gid := range x.own.Groups {
		name := x.accounts.GroupName(gid)
		if names = append(names, "%"+regexp.QuoteMeta(name)); gid == 0 || slices.Contains(powerfulGroups, name) {
			found = append(found, "group "+name)
		}
	}
	rule, err := regexp.Compile(`(?m)^\s*(?:[^\s#,]+\s*,\s*)*(?:` + strings.Join(names, "|") + `)(?:\s*,\s*\S+)*\s+\S+\s*=`)
	if err != nil {
		x.unknown("/etc/group", want, err)
		return
	}
	for _, file := range x.filesIn("/etc/sudoers", "/etc/sudoers.d") {
		if x.s.Process.NoNewPrivs { // with which sudo cannot work
			break
		}
		text, err := x.ReadFile(file)
		if err != nil && !isAbsent(err) {
			x.unknown(file, want, err)
		}
		if rule.Match(text) {
			found = append(found, "a rule in "+file)
		}
	}
	fix := "# take the account " + quote(x.own.Name) + " out of these groups and rules, once its files and devices do not depend on them"
	if !x.isDedicated() { // It may be the only way for a person to become root.
		fix = "# leave the account " + quote(x.own.Name) + " as it is, and start the server as an account of its own"
	}
	x.hold(len(found) == 0, source+" Groups, /etc/sudoers", want, list(unique(found), "none"), fix, x.s.restart())
}

// runsAlone checks that no other program runs as the server's account, since it could read the server's files.
func (x *rights) runsAlone(processes []host.ProcessSummary) {
	s, family := x.s, x.s.family(processes)
	var others []string
	for _, p := range processes {
		sameUnit := (s.Unit != "" || s.Container != "") && p.ControlGroup == s.Process.ControlGroup
		if p.UID == s.Process.UIDs[1] && !family[p.PID] && !sameUnit && !fileKeeper.MatchString(p.ControlGroup) {
			others = append(others, fmt.Sprintf("%s (process %d)", p.Name, p.PID))
		}
	}
	x.hold(len(others) == 0, "/proc/*/status Uid", "no other programs of "+x.own.Name, list(others, "none"),
		"# run them as another account, by User= of their units")
}

// dropCapabilities leaves the server the harmless capabilities that it has. The kernel refuses to start a program whose
// file asks for more than the unit allows, so the file loses the others first.
func (x *rights) dropCapabilities() []string {
	var fix []string
	program := x.realPath(x.s.OnHost(x.s.Binary))
	if attribute, _ := x.FileCapability(program); capabilityText(attribute, harmless) != capabilityText(attribute, ^uint64(0)) {
		fix = append(x.needs("setcap", "libcap2-bin", "libcap"), "setcap "+quote(capabilityText(attribute, harmless), program))
	}
	kept := strings.Join(capabilityNames(x.s.Process.CapPermitted&harmless), " ")
	fix = append(fix, x.dropIn(x.s, "CapabilityBoundingSet=", "CapabilityBoundingSet="+kept,
		"AmbientCapabilities=", "AmbientCapabilities="+kept)...)
	const overridesModes = 1<<1 | 1<<2 // CAP_DAC_OVERRIDE and CAP_DAC_READ_SEARCH
	if x.s.Process.CapPermitted&overridesModes != 0 {
		return unsure("first give the account access to the files that it reads through its capabilities:", fix...)
	}
	if device := x.device(x.s); device != "" {
		return unsure("first check that the server can use "+device+" without these capabilities:", fix...)
	}
	return x.restrict(x.s, fix...)
}

// list joins names, or says that there are none.
func list(names []string, none string) string {
	const most = 12
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return cmp.Or(strings.Join(names, ", "), none)
}
