package unmanaged

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// maxClockError is in milliseconds. The kernel adds half a millisecond to its estimate every second, and
// systemd-timesyncd resets it only every 2048 seconds, so a sound host exceeds one second.
const maxClockError = "2000"

var clockSynchronised = check{
	id: "clock-synchronised",
	verify: func(r *run) {
		clock := &resource.Clock{MaxErrorMS: maxClockError}
		var fix []string
		if control.Worst(clock.Verify(r.ctx, r.Host, control.StageBoot)) == control.Fail {
			fix = r.synchronise()
		}
		r.resource(clock, control.StageBoot, fix...)
	},
}

// timeDaemons are the names of processes that set the clock.
var timeDaemons = []string{"chronyd", "ntpd", "ntp-daemon", "openntpd", "phc2sys", "systemd-timesyn"}

var timeUnits = []string{"chrony.service", "chronyd.service", "ntpsec.service", "ntpd.service", "systemd-timesyncd.service"}

// synchronise returns the fix that starts the host's time service, or installs one. It never adds a second one.
func (r *run) synchronise() []string {
	if virtualization, err := r.Virtualization(r.ctx); err == nil && host.Tier(virtualization) == "container" {
		return []string{"# synchronise the clock of the machine on which this container runs"}
	}
	running := r.runningProgram(timeDaemons...)
	if i := slices.IndexFunc(timeUnits, r.active); i >= 0 {
		running = timeUnits[i]
	}
	switch unit := r.service(timeUnits...); {
	case strings.HasPrefix(running, "chrony"):
		return []string{"# " + running + " runs: check that it reaches its time servers, and that its configuration has rtcsync"}
	case running != "":
		return []string{"# " + running + " runs: check that it reaches its time servers"}
	case unit != "" && r.servesTime(unit):
		return unsure(unit+" also answers other machines. If it may:", "systemctl enable --now "+unit)
	case unit != "":
		return []string{"systemctl enable --now " + unit}
	}
	switch install := r.install("chrony"); {
	case !r.hasSystemd() || strings.HasPrefix(install, "#"):
		return []string{"# install and start a time service, such as chrony"}
	case strings.HasPrefix(install, "apt-get"): // Debian's packages start their services.
		return []string{install}
	default:
		return []string{install, "systemctl enable --now chronyd"}
	}
}

// chronyAllows matches the directive with which chrony becomes a server.
var chronyAllows = lazy.Regexp(`(?m)^\s*allow\b`)

// servesTime reports whether a time service opens a port for other machines when it starts.
func (r *run) servesTime(unit string) bool {
	if strings.HasPrefix(unit, "chrony") {
		files := append(r.filesIn("/etc/chrony/chrony.conf", "/etc/chrony/conf.d"), r.filesIn("/etc/chrony.conf", "/etc/chrony.d")...)
		return slices.ContainsFunc(files, func(file string) bool { return chronyAllows().MatchString(r.value(file)) })
	}
	return strings.HasPrefix(unit, "ntp")
}

// runningProgram returns the first of some programs that runs, or "" if none is seen.
func (r *run) runningProgram(names ...string) string {
	processes, _ := r.Processes()
	for _, p := range processes {
		if slices.Contains(names, p.Name) {
			return p.Name
		}
	}
	return ""
}

// hasSystemd reports whether systemd manages this host.
func (r *run) hasSystemd() bool {
	processes, _ := r.Processes()
	return slices.ContainsFunc(processes, func(p host.ProcessSummary) bool { return p.PID == 1 && p.Name == "systemd" })
}
