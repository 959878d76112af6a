package unmanaged

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// neededDevices is two, because the server stops responding when its only audit device fails.
const neededDevices = 2

var auditDevices = check{
	id: "api-audit-devices-two",
	verify: func(r *run) {
		if len(r.servers) == 0 {
			return
		}
		devices, err := r.AuditDevices(r.ctx)
		if err == nil {
			r.countDevices(r.asked(), devices)
		}
		if err != nil || len(devices) > 0 {
			r.api(&resource.AuditDevices{Name: "hashed", Hashed: true},
				"# enable a device without log_raw, then disable this one: its records contain secrets")
		}
	},
}

// sink is where the records of an audit device end.
type sink struct {
	target   string // the same for two devices that fail together
	flaw     string // why the device does not record every request
	reopen   bool   // the flaw ends when the server opens its files again
	stepDown bool   // the flaw ends when another server becomes active
	err      error  // why that is not known
}

// countDevices checks that enough devices record every request, each in another place.
func (r *run) countDevices(s *Server, devices []host.AuditDevice) {
	const source, want = "/v1/sys/audit", "two devices that record every request, each in another place"
	var found, targets, fix []string
	var doubts []error
	missing := neededDevices
	for _, d := range devices {
		to := r.sinkOf(s, d)
		if to.flaw == "" && to.err == nil && slices.Contains(targets, to.target) {
			to.flaw = "writes to " + to.target + " too"
		}
		switch {
		case to.err != nil:
			doubts = append(doubts, fmt.Errorf("%s: %w", d.Path, to.err))
			missing--
		case to.flaw != "":
			found = append(found, d.Path+" "+to.flaw)
			if to.stepDown {
				fix = append(fix, "# fix the cause of \"failed to create audit entry\" in the server's log, then have the server step down or restart")
				missing--
			}
			if to.reopen {
				fix = []string{"# the server has to open its files again, also after each rotation", s.reload()}
				missing--
			}
		default:
			found, targets = append(found, d.Path+" ("+to.target+")"), append(targets, to.target)
			missing--
		}
	}
	switch {
	case len(targets) >= neededDevices:
		r.pass(source, want, list(found, ""))
	case len(targets)+len(doubts) >= neededDevices:
		r.unknown(source, want, doubts[0])
	default:
		r.fail(source, want, list(found, "none"), append(fix, r.enableDevices(s, devices, missing)...)...)
	}
}

// syslogSocket is where a device of type syslog sends its records.
const syslogSocket = "/dev/log"

// sinkOf follows the records of a device.
func (r *run) sinkOf(s *Server, d host.AuditDevice) sink {
	switch {
	case d.Discards():
		return sink{flaw: "discards its records"}
	case d.Options["filter"] != "" || isTrue(d.Options["fallback"]):
		return sink{flaw: "records only some requests"}
	case d.Options["exclude"] != "":
		return sink{flaw: "leaves out parts of each record"}
	case d.Unused:
		return sink{flaw: "could not be opened when the server became active", stepDown: true}
	case d.Type == "file":
		return r.fileSink(s, strings.TrimSpace(d.Options["file_path"]))
	case d.Type == "syslog":
		if !r.hasSyslog(s) {
			return sink{flaw: "has no " + syslogSocket + " to write to"}
		}
		return sink{target: "syslog"}
	case d.Receiver != "":
		return r.socketSink(s, d.Receiver)
	}
	return sink{err: fmt.Errorf("hostcheck cannot tell where a device of type %s writes", d.Type)}
}

// hasSyslog reports whether the server finds a socket for syslog, or may find one in a container.
func (r *run) hasSyslog(s *Server) bool {
	return s.Container != "" || slices.ContainsFunc([]string{syslogSocket, "/var/run/syslog", "/var/run/log"}, func(p string) bool {
		info, err := r.Stat(p)
		return err == nil && info.Mode&fs.ModeSocket != 0 || err != nil && !isAbsent(err)
	})
}

// socketSink checks that somebody listens for the records, if the receiver is on this host.
func (r *run) socketSink(s *Server, receiver string) sink {
	network, address, _ := strings.Cut(receiver, " ")
	nobody := sink{flaw: "sends to " + address + ", where nothing listens"}
	_, port := splitAddress(address)
	switch {
	case s.Container != "" || s.foreignNetwork(r.Host) != 0:
	case strings.HasPrefix(network, "unix") && path.IsAbs(address):
		if _, err := r.Stat(address); isAbsent(err) {
			return nobody
		}
	case port != 0:
		all, err := r.Listeners()
		if err != nil {
			return sink{err: err}
		}
		if !slices.ContainsFunc(all, func(l host.Listener) bool { return l.Port == port && strings.HasPrefix(network, l.Protocol) }) {
			return nobody
		}
	}
	return sink{target: receiver}
}

// standardStream matches the names of a process's own standard output and error.
var standardStream = lazy.Regexp(`^(?:(?i:stdout)|/dev/std(?:out|(err))|/(?:dev|proc/self)/fd/(?:1|(2)))$`)

// fileSink finds the file that the server holds open for a device.
func (r *run) fileSink(s *Server, file string) sink {
	if file == "" {
		return sink{err: errors.New("its file_path is not known")}
	}
	if m := standardStream().FindStringSubmatch(file); m != nil {
		descriptor := "1"
		if m[1]+m[2] != "" {
			descriptor = "2"
		}
		link, err := r.Lstat(fmt.Sprintf("/proc/%d/fd/%s", s.PID, descriptor))
		if err != nil {
			return sink{err: err}
		}
		return openSink(link.Target)
	}
	if !path.IsAbs(file) {
		file = path.Join("/", s.dir, file)
	}
	file = path.Clean(file)
	if s.Container == "" {
		// The kernel names an open file without links. If it was deleted, its directory can still be resolved.
		if p, err := access.Resolve(r.Host, file); err == nil {
			file = p.Target.Path
		} else if p, err := access.Resolve(r.Host, path.Dir(file)); err == nil {
			file = path.Join(p.Target.Path, path.Base(file))
		}
	}
	open, err := r.openFiles(s)
	if err != nil {
		return sink{err: err}
	}
	if slices.Contains(open, file) || openSink(file).flaw != "" {
		return openSink(file)
	}
	// A rotation renames the file, to audit.log.1 or into a directory below, and deletes it later.
	for _, other := range open {
		rest, ok := strings.CutPrefix(path.Base(other), path.Base(file))
		if ok && rotationSuffix().MatchString(rest) && strings.HasPrefix(other, path.Dir(file)+"/") {
			to := openSink(other)
			to.reopen = true
			return to
		}
	}
	if r.isStandby(s) { // Only the active node opens the file.
		return sink{target: file}
	}
	return sink{err: fmt.Errorf("the server does not have %s open", file)}
}

var rotationSuffix = lazy.Regexp(`^([-._][0-9][-._0-9]*|\.old|\.bak)?( \(deleted\))?$`)

// openSink judges what a link in /proc/PID/fd leads to.
func openSink(target string) sink {
	switch {
	case strings.HasSuffix(target, " (deleted)"):
		return sink{flaw: "writes to " + target}
	case strings.HasPrefix(target, "/dev/") && !strings.HasPrefix(target, "/dev/shm/"):
		return sink{flaw: "writes to " + target + ", which keeps nothing"}
	}
	return sink{target: target}
}

// openFiles lists the files that a server has open, by the paths that it sees.
func (r *run) openFiles(s *Server) ([]string, error) {
	dir := fmt.Sprintf("/proc/%d/fd/", s.PID)
	descriptors, err := r.ReadDir(path.Clean(dir))
	var out []string
	for _, descriptor := range descriptors {
		link, err := r.Lstat(dir + descriptor)
		if err != nil && !isAbsent(err) {
			return nil, err
		}
		if path.IsAbs(link.Target) {
			out = append(out, link.Target)
		}
	}
	return out, err
}

// isStandby reports whether sys/health has the status of a standby, or of a performance standby.
func (r *run) isStandby(s *Server) bool {
	return slices.ContainsFunc(s.openListeners(r.ctx, r.Host).all, func(l listener) bool {
		return l.seen.Health.Status == 429 || l.seen.Health.Status == 473
	})
}
