package existing

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// sandbox are settings of the unit that the guide names, with the values that have the effect.
var sandbox = []struct {
	name   string
	values []string
}{
	{"ProtectSystem", []string{"full", "strict"}},
	{"ProtectHome", []string{"yes", "read-only", "tmpfs"}},
	{"PrivateTmp", []string{"yes", "disconnected"}},
	{"PrivateDevices", []string{"yes"}},
	{"NoNewPrivileges", []string{"yes"}},
}

const sandboxID = "server-sandboxed"

var sandboxed = check{
	id: sandboxID,
	verify: func(r *run) {
		for _, s := range r.servers {
			if s.Container != "" { // the runtime gives it file systems and devices of its own
				r.hold(s.Process.NoNewPrivs && s.Process.Seccomp == 2, s.String(), "no new privileges, and a seccomp filter",
					fmt.Sprintf("no_new_privs %t, seccomp mode %d", s.Process.NoNewPrivs, s.Process.Seccomp),
					"# create the container again with --security-opt no-new-privileges, and without --privileged")
				continue
			}
			if s.Unit == "" {
				r.fail(s.String(), "started by a systemd service of its own", "started by "+cmp.Or(s.Supervisor, "hand or by a script"), r.sandboxFix(s, host.Unit{})...)
				continue
			}
			unit, err := r.Unit(r.ctx, s.Unit)
			if err != nil {
				r.unknown(s.Unit, "readable", err)
				continue
			}
			fix := r.sandboxFix(s, unit)
			for _, p := range sandbox {
				got := unit.Properties[p.name]
				r.hold(slices.Contains(p.values, got), s.Unit+" "+p.name, strings.Join(p.values, " or "), got, fix...)
			}
			if holes := sandboxHoles(unit); len(holes) > 0 {
				r.fail(s.Unit, "no setting that lifts the sandbox", list(holes, ""), "# remove it from the unit", s.restart())
			}
			if s.PID == 0 {
				continue
			}
			// The unit may have been changed since the start, and systemd leaves out what a container does not allow.
			first, _ := r.Process(1)
			mounts := s.Process.Namespaces["mnt"]
			if unit.Properties["NoNewPrivileges"] == "yes" && !s.Process.NoNewPrivs ||
				slices.Contains(sandbox[0].values, unit.Properties["ProtectSystem"]) && mounts != "" && mounts == first.Namespaces["mnt"] {
				r.fail(s.String(), "runs in the sandbox of its unit", "runs without it", s.restart())
			}
		}
	},
}

// sandboxHoles lists the settings of a unit that undo its sandbox.
func sandboxHoles(unit host.Unit) []string {
	var holes []string
	if strings.Contains(unit.Properties["ExecStartEx"], `"privileged"`) {
		holes = append(holes, "ExecStart=+…")
	}
	for dir := range strings.FieldsSeq(unit.Properties["ReadWritePaths"]) {
		if dir = path.Clean(strings.TrimLeft(dir, "-+")); slices.Contains([]string{"/", "/boot", "/etc", "/home", "/root", "/usr"}, dir) {
			holes = append(holes, "ReadWritePaths="+dir)
		}
	}
	return holes
}

// sandboxFix has all settings that are missing, except those that would take files or devices from the server.
func (r *run) sandboxFix(s *Server, unit host.Unit) []string {
	var settings, notes []string
	var files []string
	for _, file := range slices.Concat(s.configFiles(), r.secretFiles(s), r.trustedFiles(s), r.programs(s), r.plugins(s), r.written(s)) {
		files = append(files, file, r.realPath(file))
	}
	files = append(files, s.dir, s.Process.Variables["HOME"]+"/.aws")
	if !r.exists(files[len(files)-1]) {
		files = files[:len(files)-1]
	}
	inside := func(dirs ...string) string {
		i := slices.IndexFunc(files, func(f string) bool {
			return slices.ContainsFunc(dirs, func(dir string) bool { _, in := below(f, dir); return in })
		})
		if i < 0 {
			return ""
		}
		return files[i]
	}
	for _, p := range sandbox {
		if slices.Contains(p.values, unit.Properties[p.name]) {
			continue
		}
		hidden := ""
		switch p.name {
		case "ProtectSystem":
			for _, dir := range r.written(s) {
				if top := strings.SplitN(r.realPath(dir)+"/", "/", 3)[1]; top == "boot" || top == "etc" || top == "usr" {
					hidden = "to write to " + dir
				}
			}
		case "ProtectHome":
			hidden = inside("/home", "/root", "/run/user")
		case "PrivateTmp":
			hidden = inside("/tmp", "/var/tmp")
		case "PrivateDevices":
			if s.Setting("seal.pkcs11.lib") != "" {
				hidden = "the device of the HSM"
			}
		case "NoNewPrivileges":
			// Capabilities of the program's file then have no effect.
			if kept := capabilityNames(s.keptCapabilities()); len(kept) > 0 {
				settings = append(settings, "AmbientCapabilities="+strings.Join(kept, " "))
			}
		}
		if hidden != "" {
			notes = append(notes, fmt.Sprintf("# %s=%s is possible when the server does not need %s", p.name, p.values[0], oneLine(hidden)))
			continue
		}
		settings = append(settings, p.name+"="+p.values[0])
	}
	if len(settings) == 0 {
		return notes
	}
	return append(notes, r.restrict(s, settings...)...)
}

// keptCapabilities are the harmless capabilities that a server has, or would need at its start.
func (s *Server) keptCapabilities() uint64 {
	if s.PID == 0 || s.Process.UIDs[1] == 0 {
		return s.neededCapabilities()
	}
	if locked(s.Process) {
		return s.Process.CapPermitted&harmless | ipcLock
	}
	return s.Process.CapPermitted & harmless
}

var confined = check{
	id: "server-confined",
	verify: func(r *run) {
		r.running(func(s *Server) {
			const enforcing = "/sys/fs/selinux/enforce"
			source, want := fmt.Sprintf("/proc/%d/attr/current", s.PID), "a profile in enforce mode, or a domain of its own"
			selinux := r.exists(enforcing)
			if !selinux && !strings.Contains(r.value("/sys/kernel/security/lsm"), "apparmor") {
				r.fail("/sys/kernel/security/lsm", "AppArmor or SELinux", "neither is active", "# boot with apparmor=1 security=apparmor on the kernel's command line")
				return
			}
			b, err := r.ReadFile(source)
			if err != nil {
				r.unknown(source, want, err)
				return
			}
			label := strings.TrimRight(string(b), "\x00\n")
			if !selinux {
				r.hold(strings.HasSuffix(label, "(enforce)"), source, want, label, r.profile(s)...)
				return
			}
			domain := strings.Split(label+":::", ":")[2]
			r.hold(!slices.Contains(unconfinedDomains, domain), source, want, label, "# install a policy module that has a domain for "+quote(s.Binary))
			mode := r.value(enforcing)
			r.hold(mode == "1", enforcing, "1", mode, unsure("this applies to every program, so wait until ausearch -m avc finds no denials:",
				"setenforce 1 && sed -i --follow-symlinks 's/^SELINUX=.*/SELINUX=enforcing/' /etc/selinux/config")...)
		})
	},
}

// unconfinedDomains are those of SELinux's targeted policy that may do nearly everything.
var unconfinedDomains = []string{"", "unconfined_t", "unconfined_service_t", "initrc_t", "init_t", "spc_t", "kernel_t"}

var limited = check{
	id: "server-files-limit",
	verify: func(r *run) {
		r.running(func(s *Server) {
			source, want := fmt.Sprintf("/proc/%d/limits open files", s.PID), "65536 or more, but a number"
			limit, ok := s.Process.Limits["Max open files"]
			if !ok {
				r.unknown(source, want, errors.New("no such limit"))
				return
			}
			r.hold(limit.Soft >= 65536 && limit.Soft != host.NoLimit, source, want, limitText(limit.Soft), r.dropIn(s, "LimitNOFILE=65536")...)
		})
	},
}
