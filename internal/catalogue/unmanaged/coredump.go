package unmanaged

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
)

// page is the smallest limit with which the kernel or systemd-coredump write a core file.
const page = 4096

var noCoreDumps = check{
	id: "memory-core-dumps-off",
	verify: func(r *run) {
		b, err := r.ReadFile(corePattern)
		if err != nil {
			r.unknown(corePattern, noCoreDump, err)
			return
		}
		r.running(func(s *Server) {
			r.leavesNoCore(s, strings.TrimSpace(string(b)))
			r.requireValues(s, "GOTRACEBACK")
			if s.Process.Variables["GOTRACEBACK"] == "crash" {
				r.fail(fmt.Sprintf("/proc/%d/environ", s.PID), "no GOTRACEBACK=crash",
					"set: with the value crash, each panic ends in a core dump",
					"# remove GOTRACEBACK from the unit and its environment files", s.restart())
			}
		})
	},
}

const corePattern, noCoreDump = "/proc/sys/kernel/core_pattern", "no core dump"

// leavesNoCore follows the core dump of a server. The kernel applies the process's limit only if it writes the file
// itself, and not if the pattern names a program (|) or a socket (@).
func (r *run) leavesNoCore(s *Server, pattern string) {
	limit, known := s.Process.Limits["Max core file size"]
	source, got := fmt.Sprintf("/proc/%d/limits core", s.PID), "limit "+limitText(limit.Soft)
	piped, socket := strings.HasPrefix(pattern, "|"), strings.HasPrefix(pattern, "@")
	words := append(strings.Fields(strings.TrimLeft(pattern, "|@")), "")
	handler := path.Base(words[0])
	const limitArgument = 6 // of systemd-coredump
	systemd := piped && handler == "systemd-coredump" || socket && words[0] == "/run/systemd/coredump"
	// Debian and Ubuntu pass a large number instead of %c, the limit of the process.
	fixedLimit := len(words) > limitArgument+1 && words[limitArgument] != "%c" && words[limitArgument] != "0"
	switch {
	case piped && (handler == "false" || handler == "true"),
		(pattern == "" || pattern == "/dev/null") && r.value("/proc/sys/kernel/core_uses_pid") == "0":
		r.pass("core_pattern", noCoreDump, cmp.Or(pattern, "empty"))
	case !known:
		r.unknown(source, noCoreDump, errors.New("no core file size"))
	case !s.Process.Dumpable && r.value("/proc/sys/fs/suid_dumpable") == "0":
		r.pass(fmt.Sprintf("/proc/%d", s.PID), noCoreDump, "not dumpable")
	case piped && limit.Soft == 1: // The kernel reserves this limit for the handler's own crashes.
		r.pass(source, noCoreDump, got)
	case !piped && !socket:
		r.hold(limit.Soft < page, source, noCoreDump, got+", written to "+pattern, r.coreLimit(s)...)
	case systemd && r.coredumpDiscards():
		r.pass(source, noCoreDump, "systemd-coredump keeps nothing")
	case systemd && !fixedLimit:
		r.hold(limit.Soft < page, source, noCoreDump, got+", written by systemd-coredump", r.coreLimit(s)...)
	default:
		const file = "/etc/sysctl.d/90-core-pattern.conf"
		fix := []string{"echo 'kernel.core_pattern=|/bin/false' > " + file, "sysctl -p " + file}
		if unit := r.service("apport.service", "abrt-ccpp.service"); unit != "" {
			fix = append([]string{"systemctl disable --now " + unit}, fix...)
		}
		r.fail("core_pattern", noCoreDump, "each crash goes to "+handler+", whatever the limit of the process",
			unsure("this ends the core dumps of all programs on the host:", fix...)...)
	}
}

// coreLimit returns the commands that forbid core dumps of the running server and of the next one.
func (r *run) coreLimit(s *Server) []string {
	fix := slices.DeleteFunc(r.dropIn(s, "LimitCORE=0"), func(line string) bool { return line == s.restart() })
	if s.Unit != "" && s.Container == "" && s.main {
		return append(fix, fmt.Sprintf(`prlimit --core=0 --pid "$(systemctl show --property=MainPID --value %s)"`, quote(s.Unit)))
	}
	// When the fix is pasted, the id may belong to another process.
	return append(fix, fmt.Sprintf("# until the server's next start: prlimit --core=0 --pid %d", s.PID))
}

// coredumpDiscards reports whether systemd-coredump keeps nothing. Without ProcessSizeMax=0 it writes a temporary file to find the cause of the crash.
func (r *run) coredumpDiscards() bool {
	settings, err := unitfile.Configuration(r.Host, "coredump.conf", "/etc/systemd", "/run/systemd", "/usr/local/lib/systemd", "/usr/lib/systemd")
	if err != nil {
		return false
	}
	set := map[string]string{}
	for _, s := range settings {
		set[s.Name] = s.Value
	}
	return set["Storage"] == "none" && strings.TrimRight(set["ProcessSizeMax"], "BKMG") == "0"
}

// value returns the text of a file of /proc or /sys; "" if it cannot be read.
func (r *run) value(file string) string {
	b, _ := r.ReadFile(file)
	return strings.TrimSpace(string(b))
}

func limitText(v uint64) string {
	if v == host.NoLimit {
		return "unlimited"
	}
	return fmt.Sprint(v)
}

// crashSwitches are 1 while the machine would save its memory after a panic: by kexec, under its old and its new name,
// or by the firmware of POWER machines.
var crashSwitches = []string{"/sys/kernel/kexec_crash_loaded", "/sys/kernel/kexec/crash_loaded", "/sys/kernel/fadump/registered"}

var noCrashKernel = check{
	id: "memory-crash-kernel-absent",
	verify: func(r *run) {
		const want = "no crash kernel"
		for _, source := range crashSwitches {
			b, err := r.ReadFile(source)
			switch {
			case isAbsent(err):
			case err != nil:
				r.unknown(source, want, err)
			case strings.TrimSpace(string(b)) == "0":
				r.pass(source, want, "none")
			default:
				fix := []string{"# remove crashkernel= from the kernel's command line"}
				if unit := r.service("kdump.service", "kdump-tools.service"); unit != "" {
					fix = append([]string{"systemctl disable --now " + unit}, fix...)
				}
				r.fail(source, want, "loaded", fix...)
				return
			}
		}
		if len(r.out) > 0 {
			return
		}
		if _, err := r.Stat("/sys/kernel"); err != nil {
			r.unknown(crashSwitches[0], want, err)
			return
		}
		r.pass(crashSwitches[0], want, "not supported by this kernel")
	},
}
