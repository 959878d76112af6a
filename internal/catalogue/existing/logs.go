package existing

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var logsManaged = check{
	id: "logs-managed",
	verify: func(r *run) {
		r.running(func(s *Server) {
			for _, log := range r.openLogs(s) {
				rotated := r.rotated(log)
				r.hold(rotated, log, "rotated by logrotate", map[bool]string{true: "rotated by logrotate", false: "in no file of /etc/logrotate.d"}[rotated], r.rotate(s, log)...)
			}
		})
		processes, err := r.Processes()
		if err != nil {
			r.unknown("/proc", "a program that sends logs", err)
			return
		}
		shipper := r.shipper(processes)
		if devices, err := r.AuditDevices(r.ctx); err == nil && slices.ContainsFunc(devices, func(d host.AuditDevice) bool { return d.Type == "socket" }) {
			shipper = "the server's audit device of type socket"
		}
		r.hold(shipper != "", "logs", "sent by a program", list(nonEmpty(shipper), "no known program that sends logs"),
			"# install the agent of your log system, or with rsyslog write such a rule to /etc/rsyslog.d:",
			`# *.* action(type="omfwd" target="logs.example.com" port="6514" protocol="tcp" StreamDriver="gtls" StreamDriverMode="1" StreamDriverAuthMode="x509/name")`)
	},
}

// shippers are the beginnings of names of programs and units that send logs to another system.
var shippers = []string{
	"alloy", "amazon-cloudwatch-agent", "auditbeat", "datadog-agent", "elastic-agent", "filebeat", "fluent-bit", "fluentd", "google-cloud-ops-agent", "grafana-agent",
	"logstash", "nxlog", "otelcol", "otelopscol", "promtail", "splunk", "strongroom-ship", "systemd-journal-upload", "td-agent", "telegraf", "vector", "vlagent", "wazuh-agent",
}

// forwarding matches a rule of rsyslog or a destination of syslog-ng that sends to another system.
var forwarding = regexp.MustCompile(`(?m)^[^#\n]*(?:\bom(?:fwd|relp|elasticsearch|kafka|http)\b|\s@@?[\w\[(])|^\s*destination\s[^}]*\b(?:network|syslog|tcp|udp)\s*\(`)

// shipper names a program that sends logs; "" for none.
func (r *run) shipper(processes []host.ProcessSummary) string {
	for _, p := range processes {
		unit, _ := owner(p.ControlGroup)
		for _, name := range shippers {
			// The kernel keeps 15 characters of a program's name, in which systemd-journald and systemd-journal-upload are the same.
			if strings.HasPrefix(strings.ToLower(unit), name) || len(name) < 16 && strings.HasPrefix(p.Name, name) {
				return p.Name
			}
		}
		var files []string
		switch p.Name {
		case "rsyslogd":
			files = r.filesIn("/etc/rsyslog.conf", "/etc/rsyslog.d")
		case "syslog-ng":
			files = r.filesIn("/etc/syslog-ng/syslog-ng.conf", "/etc/syslog-ng/conf.d")
		}
		for _, f := range files {
			if text, _ := r.ReadFile(f); forwarding.Match(text) {
				return p.Name
			}
		}
	}
	return ""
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

// openLogs lists the files that a server has opened for appending: those of its audit devices, without log_file, which the server rotates itself.
func (r *run) openLogs(s *Server) []string {
	return host.Derive(r.Host, fmt.Sprintf("logs of %d", s.PID), func(host.Host) []string { return r.findLogs(s) })
}

func (r *run) findLogs(s *Server) []string {
	dir := fmt.Sprintf("/proc/%d/", s.PID)
	names, _ := r.ReadDir(dir + "fd")
	own := strings.TrimSuffix(s.Setting("log_file"), path.Ext(s.Setting("log_file")))
	var out []string
	for _, n := range names {
		if !r.appends(dir + "fdinfo/" + n) {
			continue
		}
		link, err := r.Lstat(dir + "fd/" + n)
		file := s.OnHost(link.Target)
		if err != nil || !path.IsAbs(link.Target) || slices.Contains(out, file) || own != "" && strings.HasPrefix(link.Target, own) {
			continue
		}
		if info, err := r.Stat(file); err == nil && info.Mode.IsRegular() {
			out = append(out, file)
		}
	}
	return out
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

// rotated reports whether a file or pattern of logrotate's configuration names a log.
func (r *run) rotated(log string) bool {
	if !r.exists("/usr/sbin/logrotate") {
		return false
	}
	for _, f := range r.filesIn("/etc/logrotate.conf", "/etc/logrotate.d") {
		text, _ := r.ReadFile(f)
		for line := range strings.Lines(string(text)) {
			line, _, _ = strings.Cut(line, "#")
			for word := range strings.FieldsSeq(line) {
				if ok, _ := path.Match(strings.Trim(word, `"{`), log); ok {
					return true
				}
			}
		}
	}
	return false
}

func (r *run) rotate(s *Server, log string) []string {
	var fix []string
	if !r.exists("/usr/sbin/logrotate") {
		fix = append(fix, r.install("logrotate"))
	}
	name := s.Product.ID + "-" + strings.TrimSuffix(path.Base(log), path.Ext(log))
	return append(fix, write("/etc/logrotate.d/"+name, `"`+oneLine(log)+`" {`, "  daily", "  rotate 7", "  compress", "  delaycompress", "  missingok",
		"  postrotate", "    "+s.reload(), "  endscript", "}"))
}
