package existing

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
)

// page is the smallest limit with which the kernel or systemd-coredump write a core file.
const page = 4096

var noCoreDumps = check{
	id: "core-dumps-off",
	verify: func(r *run) {
		const source, want = "/proc/sys/kernel/core_pattern", "no core dump"
		b, err := r.ReadFile(source)
		if err != nil {
			r.unknown(source, want, err)
			return
		}
		pattern := strings.TrimSpace(string(b))
		command, piped := strings.CutPrefix(pattern, "|")
		program, _, _ := strings.Cut(path.Clean(command), " ")
		program = path.Base(program)
		r.running(func(s *Server) {
			limit, known := s.Process.Limits["Max core file size"]
			source := fmt.Sprintf("/proc/%d/limits core", s.PID)
			got := "limit " + limitText(limit.Soft)
			switch {
			case piped && (program == "false" || program == "true"):
				r.pass("core_pattern", want, pattern)
			case !known:
				r.unknown(source, want, errors.New("no core file size"))
			case !s.Process.Dumpable && r.value("/proc/sys/fs/suid_dumpable") == "0":
				r.pass(fmt.Sprintf("/proc/%d", s.PID), want, "not dumpable")
			case !piped:
				r.hold(limit.Soft < page, source, want, got+", written to "+pattern, r.coreLimit(s)...)
			case program == "systemd-coredump":
				r.hold(limit.Soft < page || r.coredumpDiscards(), source, want, got+", written by systemd-coredump", r.coreLimit(s)...)
			default:
				fix := []string{"echo 'kernel.core_pattern=|/bin/false' > /etc/sysctl.d/90-core-pattern.conf", "sysctl -p /etc/sysctl.d/90-core-pattern.conf"}
				if unit := r.service("apport.service", "abrt-ccpp.service"); unit != "" {
					fix = append([]string{"systemctl disable --now " + unit}, fix...)
				}
				r.fail("core_pattern", want, "each crash goes to "+program+", whatever the limit of the process", fix...)
			}
			if slices.Contains(s.Process.Environment, "GOTRACEBACK") {
				r.fail(fmt.Sprintf("/proc/%d/environ", s.PID), "no GOTRACEBACK", "set: with the value crash, each panic ends in a core dump",
					"# remove GOTRACEBACK from the unit and its environment files", s.restart())
			}
		})
	},
}

// coreLimit returns the commands that forbid core dumps, for the process that runs and the next one.
func (r *run) coreLimit(s *Server) []string {
	fix := r.dropIn(s, "LimitCORE=0")
	if s.Unit == "" || s.Container != "" {
		return fix
	}
	return append(fix[:len(fix)-1], fmt.Sprintf(`prlimit --core=0 --pid "$(systemctl show --property=MainPID --value %s)"`, quote(s.Unit)))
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
	return set["Storage"] == "none" && set["ProcessSizeMax"] == "0"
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

var noCrashKernel = check{
	id: "kernel-crash-dumps-off",
	verify: func(r *run) {
		const source, want = "/sys/kernel/kexec_crash_loaded", "no crash kernel"
		b, err := r.ReadFile(source)
		if errors.Is(err, fs.ErrNotExist) {
			r.pass(source, want, "not supported by this kernel")
			return
		}
		if err != nil {
			r.unknown(source, want, err)
			return
		}
		fix := []string{"# remove crashkernel= from the kernel's command line"}
		if unit := r.service("kdump.service", "kdump-tools.service"); unit != "" {
			fix = append([]string{"systemctl disable --now " + unit}, fix...)
		}
		loaded := strings.TrimSpace(string(b)) != "0"
		r.hold(!loaded, source, want, map[bool]string{true: "loaded", false: "none"}[loaded], fix...)
	},
}
