package unmanaged

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// sandbox are settings of the unit that the guide names, with the values that have the effect. A fix sets the one that
// takes the least from the server.
var sandbox = []struct {
	name    string
	values  []string
	mildest string
}{
	{"ProtectSystem", []string{"full", "strict"}, "full"},
	{"ProtectHome", []string{"yes", "read-only", "tmpfs"}, "read-only"},
	{"PrivateTmp", []string{"yes", "disconnected"}, "yes"},
	{"PrivateDevices", []string{"yes"}, "yes"},
	{"NoNewPrivileges", []string{"yes"}, "yes"},
}

const sandboxID = "vault-privileges-confined"

var sandboxed = check{
	id: sandboxID,
	verify: func(r *run) {
		for _, s := range r.servers {
			if s.Container != "" { // the runtime gives it file systems and devices of its own
				fix := "# create the container again with --security-opt no-new-privileges, and without --privileged"
				if s.inPod() {
					fix = "# in the container's securityContext, set allowPrivilegeEscalation: false and seccompProfile: {type: RuntimeDefault}"
				}
				r.hold(s.Process.NoNewPrivs && s.Process.Seccomp == 2, s.String(), "no new privileges, and a seccomp filter",
					fmt.Sprintf("no_new_privs %t, seccomp mode %d", s.Process.NoNewPrivs, s.Process.Seccomp), fix)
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
	for _, p := range sandbox {
		if slices.Contains(p.values, unit.Properties[p.name]) {
			continue
		}
		setting := p.name + "=" + p.mildest
		if needed := r.takenBy(p.name, s); needed != "" {
			notes = append(notes, "# "+setting+" is possible when the server does not need "+oneLine(needed))
			continue
		}
		// With this setting, the capabilities of the program's file have no effect.
		if kept := capabilityNames(s.keptCapabilities()); p.name == "NoNewPrivileges" && len(kept) > 0 {
			settings = append(settings, "AmbientCapabilities="+strings.Join(kept, " "))
		}
		settings = append(settings, setting)
	}
	if len(settings) == 0 {
		return notes
	}
	return append(notes, r.restrict(s, r.dropIn(s, settings...)...)...)
}

// takenBy names what a setting of the sandbox would take from a server, or returns "".
func (r *run) takenBy(setting string, s *Server) string {
	switch setting {
	case "ProtectSystem":
		for _, dir := range r.written(s) {
			if firstBelow([]string{r.realPath(dir)}, "/boot", "/efi", "/etc", "/usr") != "" {
				return "to write to " + dir
			}
		}
	case "ProtectHome":
		return firstBelow(r.usedFiles(s), "/home", "/root", "/run/user")
	case "PrivateTmp":
		return firstBelow(r.usedFiles(s), "/tmp", "/var/tmp")
	case "PrivateDevices": // In most releases of systemd it implies NoNewPrivileges.
		if device := r.device(s); device != "" {
			return device
		}
		if len(r.plugins(s)) > 1 { // The first is their directory.
			return "a device for one of its plugins"
		}
		return s.furtherCapabilities()
	case "NoNewPrivileges":
		return s.furtherCapabilities()
	}
	return ""
}

// firstBelow returns the first of some files that is in one of some directories, or "" if none is.
func firstBelow(files []string, dirs ...string) string {
	for _, file := range files {
		for _, dir := range dirs {
			if _, in := below(file, dir); in {
				return file
			}
		}
	}
	return ""
}

// furtherCapabilities names the capabilities of an unprivileged server that a fix does not pass on, or returns "".
func (s *Server) furtherCapabilities() string {
	further := s.Process.CapPermitted &^ s.Process.CapAmbient &^ harmless
	if s.Process.UIDs[1] == 0 || further == 0 {
		return ""
	}
	return "the capabilities " + strings.Join(capabilityNames(further), ", ") + " of its program"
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
	id: "vault-apparmor-confined",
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
				r.hold(strings.HasSuffix(label, "(enforce)"), source, want, label, r.profile(s, label)...)
				return
			}
			domain := strings.Split(label+":::", ":")[2]
			if slices.Contains(unconfinedDomains, domain) {
				r.fail(source, want, label, "# install a policy module that has a domain for "+quote(s.Binary))
			} else {
				r.domainEnforced(source, label, domain)
			}
			mode := r.value(enforcing)
			r.hold(mode == "1", enforcing, "1", mode, unsure("this applies to every program, so wait until ausearch -m avc finds no denials:",
				"setenforce 1 && sed -i --follow-symlinks 's/^SELINUX=.*/SELINUX=enforcing/' /etc/selinux/config")...)
		})
	},
}

// domainEnforced checks the mode of one domain, which can be permissive while SELinux enforces all others.
func (r *run) domainEnforced(source, label, domain string) {
	const want = "a domain that is not permissive"
	switch permissive, err := r.SELinuxPermissive(label); {
	case err != nil:
		r.unknown(source, want, err)
	case permissive:
		r.fail(source, want, label+", whose denials are only logged",
			"# when ausearch -m avc finds no denials of the server: semanage permissive -d "+quote(domain),
			"# if the policy module itself declares the domain permissive, remove that statement and install the module again")
	default:
		r.pass(source, want, label)
	}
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
