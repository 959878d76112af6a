package unmanaged

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var logsManaged = check{
	id: "logs-shipped",
	verify: func(r *run) {
		r.running(func(s *Server) {
			for _, log := range r.openLogs(s) {
				r.checkRotation(s, log)
			}
		})
		const want = "sent by a program"
		processes, err := r.Processes()
		if err != nil {
			r.unknown("/proc", "a program that sends logs", err)
			return
		}
		shipper, idle := r.shipper(processes)
		if devices, err := r.AuditDevices(r.ctx); err == nil && slices.ContainsFunc(devices, func(d host.AuditDevice) bool {
			return d.Type == "socket" && isElsewhere(d.Options["address"])
		}) {
			shipper = "the server's audit device of type socket"
		}
		if shipper == "" && idle != "" {
			r.unknown("logs", want, errors.New(idle+" runs, but reads neither the journal nor a log of the server: "+
				"check that the logs arrive"))
			return
		}
		r.hold(shipper != "", "logs", want, list(unique([]string{shipper}), "no known program that sends logs"),
			"# install the agent of your log system, or with rsyslog write such a rule to /etc/rsyslog.d:",
			`# *.* action(type="omfwd" target="logs.example.com" port="6514" protocol="tcp" StreamDriver="gtls" `+
				`StreamDriverMode="1" StreamDriverAuthMode="x509/name")`)
	},
}

// journalUploaders are the units that do nothing but send the journal.
var journalUploaders = []string{"strongroom-ship", "systemd-journal-upload", "systemd-netlogd"}

// isOneOf reports whether a process or its unit has one of some names.
func isOneOf(p host.ProcessSummary, names []string) bool {
	unit, _ := owner(p.ControlGroup)
	return slices.Contains(names, p.Name) || slices.Contains(names, strings.ToLower(strings.TrimSuffix(unit, ".service")))
}

// shipper names a program that sends the logs. idle names one that could, but is not seen to read them.
func (r *run) shipper(processes []host.ProcessSummary) (sending, idle string) {
	var logs []string
	for _, s := range r.servers {
		logs = append(logs, r.openLogs(s)...)
	}
	for _, p := range processes {
		switch {
		case isOneOf(p, journalUploaders),
			p.Name == "rsyslogd" && r.forwards(rsyslogTarget(), "/etc/rsyslog.conf", "/etc/rsyslog.d"),
			p.Name == "syslog-ng" && r.forwards(syslogNGTarget(), "/etc/syslog-ng/syslog-ng.conf", "/etc/syslog-ng/conf.d"):
			return p.Name, ""
		case !canSendLogs(p):
		case p.Name == "journalctl" || slices.ContainsFunc(r.descriptors(p.PID), func(d descriptor) bool {
			return slices.Contains(logs, d.file) || systemLog().MatchString(d.file)
		}):
			return p.Name, ""
		default:
			idle = p.Name
		}
	}
	return "", idle
}

// shipsLogs reports whether a program that sends logs runs as an account, which then has to read them.
func (r *run) shipsLogs(a access.Account) bool {
	processes, _ := r.Processes()
	return slices.ContainsFunc(processes, func(p host.ProcessSummary) bool {
		return p.UID == uint64(a.UID) && (canSendLogs(p) || p.Name == "rsyslogd" || p.Name == "syslog-ng")
	})
}

var (
	systemLog = lazy.Regexp(`^/(var|run)/log/(journal/.*|messages|syslog)$`)
	// rsyslogTarget matches a rule that sends the server's facilities to a host, which is the last group that matches.
	rsyslogTarget = lazy.Regexp(`(?im)^\s*(?:(?:[^#\s]*[;,])?(?:\*|auth|daemon|local\d)[^#\s]*\s+|(?:if\s|[:&])[^#\n]*\s)?` +
		`(?:(?:@@?(?:\([^)]*\))?|:omrelp:)(\[[^\]]+\]|[\w.-]+)|` +
		`action\([^)]*\b(?:target|server|broker)\s*=\s*\[?\s*"([^"]+)")`)
	syslogNGTarget = lazy.Regexp(`(?m)^\s*destination\s[^}]*\b(?:network|syslog|tcp|udp)\s*\(\s*["']?([^"'\s)]+)`)
)

// forwards reports whether the configuration of a syslog daemon sends messages to another machine.
func (r *run) forwards(target *regexp.Regexp, file, dir string) bool {
	for _, f := range r.filesIn(file, dir) {
		if path.Ext(f) != ".conf" {
			continue
		}
		text, _ := r.ReadFile(f)
		for _, m := range target.FindAllStringSubmatch(string(text), -1) {
			if isElsewhere(strings.Join(m[1:], "")) {
				return true
			}
		}
	}
	return false
}

// isElsewhere reports whether an address, with or without a port, is neither a socket file nor the loopback interface.
func isElsewhere(address string) bool {
	if name, _, err := net.SplitHostPort(address); err == nil {
		address = name
	}
	ip, err := netip.ParseAddr(strings.Trim(address, "[]"))
	return address != "" && address != "localhost" && !path.IsAbs(address) && (err != nil || !ip.IsLoopback())
}

// filesIn lists a configuration file and those in its directory.
func (r *run) filesIn(file, dir string) []string {
	out := []string{file}
	names, _ := r.ReadDir(dir)
	for _, n := range names {
		out = append(out, path.Join(dir, n))
	}
	return out
}

// descriptor is a file that a process has open.
type descriptor struct{ number, file string }

func (r *run) descriptors(pid int) []descriptor {
	dir := fmt.Sprintf("/proc/%d/fd/", pid)
	names, _ := r.ReadDir(strings.TrimSuffix(dir, "/"))
	var out []descriptor
	for _, n := range names {
		if link, err := r.Lstat(dir + n); err == nil && path.IsAbs(link.Target) {
			out = append(out, descriptor{n, link.Target})
		}
	}
	return out
}

// openLogs lists the files to which a server appends: those of its audit devices, and its standard output. log_file is
// left out, because the server rotates it itself.
func (r *run) openLogs(s *Server) []string {
	var out []string
	for _, d := range r.logsOf(s) {
		out = append(out, d.file)
	}
	return unique(out)
}

// auditLogs is openLogs without the standard output.
func (r *run) auditLogs(s *Server) []string {
	var out []string
	for _, d := range r.logsOf(s) {
		if d.number != "1" && d.number != "2" {
			out = append(out, d.file)
		}
	}
	return unique(out)
}

func (r *run) logsOf(s *Server) []descriptor {
	return host.Derive(r.Host, fmt.Sprintf("logs of %d", s.PID), func(host.Host) []descriptor {
		var out []descriptor
		for _, d := range r.descriptors(s.PID) {
			if s.isLogFile(d.file) || !r.appends(fmt.Sprintf("/proc/%d/fdinfo/%s", s.PID, d.number)) {
				continue
			}
			d.file = s.OnHost(d.file)
			if info, err := r.Stat(d.file); err == nil && info.Mode.IsRegular() {
				out = append(out, d)
			}
		}
		return out
	})
}

// isLogFile reports whether a file is the server's log_file, to whose name some releases add the time.
func (s *Server) isLogFile(file string) bool {
	setting := s.Setting("log_file")
	for i, a := range s.Arguments {
		if flag, value, assigned := strings.Cut(strings.TrimLeft(a, "-"), "="); flag == "log-file" {
			if setting = value; !assigned && i+1 < len(s.Arguments) {
				setting = s.Arguments[i+1]
			}
		}
	}
	if strings.HasSuffix(setting, "/") {
		setting += path.Base(s.Product.Binary)
	}
	rest, ok := strings.CutPrefix(strings.TrimSuffix(file, path.Ext(file)), strings.TrimSuffix(setting, path.Ext(setting)))
	return setting != "" && ok && strings.Trim(rest, "-0123456789") == ""
}

// appends reads the flags with which a file was opened.
func (r *run) appends(fdinfo string) bool {
	const oAppend = 0o2000
	text, _ := r.ReadFile(fdinfo)
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) == 2 && f[0] == "flags:" {
			flags, err := strconv.ParseUint(f[1], 8, 64)
			return err == nil && flags&oAppend != 0
		}
	}
	return false
}
