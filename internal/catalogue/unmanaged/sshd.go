package unmanaged

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

const sshdConfig = "/etc/ssh/sshd_config"

// sshDaemon is a server of OpenSSH with its settings. Their names are in lower case.
type sshDaemon struct {
	file     string            // its main configuration file
	files    []string          // all that it reads
	settings map[string]string // for all connections; the first value counts
	flags    map[string]bool   // the settings that come from its command line, which precede those of the files
	matches  [][2]string       // names and values in Match blocks, which apply to some connections
	ports    []uint16
	started  time.Time // zero if it starts with each connection, or that is not known
	err      error     // why its settings are not known

	addressPorts []uint16 // those that ListenAddress names
}

// sshDaemons returns the servers of OpenSSH that run, and those that systemd starts for a connection.
func (r *run) sshDaemons() []*sshDaemon {
	processes, _ := r.Processes()
	var out []*sshDaemon
	seen := false
	for _, p := range processes {
		if p.Name != "sshd" {
			continue
		}
		seen = true
		if slices.ContainsFunc(processes, func(q host.ProcessSummary) bool { return q.PID == p.Parent && q.Name == "sshd" }) {
			continue // It serves one connection.
		}
		process, err := r.Process(p.PID)
		if errors.Is(err, fs.ErrPermission) {
			return []*sshDaemon{{file: sshdConfig, err: err}}
		}
		// sshd replaces its arguments by one text: "sshd: /usr/sbin/sshd -D [listener] 0 of 10-100 startups".
		title := strings.Join(process.Arguments, " ")
		if strings.HasPrefix(title, "sshd: ") && !strings.Contains(title, "[listener]") {
			continue // It serves a connection of a daemon that has ended.
		}
		d := r.readSSHD(strings.Fields(title))
		d.started = process.Started
		out = append(out, d)
	}
	running := len(out) > 0
	for _, socket := range r.sshSockets() {
		if socket.perConnection || !running {
			out = append(out, r.readSSHD(socket.command))
		}
	}
	if len(out) == 0 && seen {
		out = append(out, r.readSSHD(nil))
	}
	return out
}

// readSSHD reads the settings of a daemon with a command line.
func (r *run) readSSHD(words []string) *sshDaemon {
	d := &sshDaemon{file: sshdConfig, settings: map[string]string{}, flags: map[string]bool{}}
	if _, err := r.Stat(sshdConfig); isAbsent(err) && r.exists("/usr"+sshdConfig) { // SUSE's default
		d.file = "/usr" + sshdConfig
	}
	for i := 0; i < len(words); i++ {
		// Flags without a value may stand before one with a value, as in -Def FILE.
		flag, isFlag := strings.CutPrefix(words[i], "-")
		if flag = strings.TrimLeft(flag, "46DdeiqRr"); !isFlag || flag == "" {
			continue
		}
		value := flag[1:]
		if value == "" && i+1 < len(words) {
			i++
			value = words[i]
		}
		switch flag[0] {
		case 'f':
			d.file = path.Join("/", value)
		case 'p':
			d.add("port", value, global)
		case 'o':
			name, setting, assigned := strings.Cut(value, "=")
			if !assigned && i+1 < len(words) {
				i++
				setting = words[i]
			}
			d.flags[d.add(name, setting, global)] = true
		}
	}
	d.err = r.readSSHDFile(d, d.file, global, 0)
	return d
}

// scope says to which connections a line of the configuration applies.
type scope int

const (
	global    scope = iota
	matchAll        // to all, and like every Match block it replaces a global value
	matchSome       // to some
)

// add records a setting, and returns its name as the daemon has it.
func (d *sshDaemon) add(name, value string, in scope) string {
	if name = strings.ToLower(name); name == "challengeresponseauthentication" { // its name in older releases
		name = "kbdinteractiveauthentication"
	}
	earlier, isSet := d.settings[name]
	replaces := in == matchAll && isSet && value != earlier
	switch {
	case in == matchSome || replaces:
		d.matches = append(d.matches, [2]string{name, value})
	case name == "port":
		port, _ := strconv.ParseUint(value, 10, 16)
		d.ports = append(d.ports, uint16(port))
	case name == "listenaddress":
		address, _, _ := strings.Cut(value, " ") // A routing domain may follow.
		if _, _, err := net.SplitHostPort(address); err == nil {
			_, port := splitAddress(address)
			d.addressPorts = append(d.addressPorts, port)
		}
	case !isSet:
		d.settings[name] = value
	}
	return name
}

// The limits of sshd_config and the files that it includes.
const maxIncludeDepth, maxSSHDFiles = 16, 1000

// readSSHDFile reads one file. A Match block lasts until the next one or the end of its file.
func (r *run) readSSHDFile(d *sshDaemon, file string, outer scope, depth int) error {
	if depth > maxIncludeDepth || len(d.files) > maxSSHDFiles {
		return fmt.Errorf("%s includes itself, or too many files", file)
	}
	text, err := r.ReadFile(file)
	if err != nil {
		return err
	}
	d.files = append(d.files, file)
	in := outer
	for line := range strings.Lines(string(text)) {
		f := strings.FieldsFunc(line, func(c rune) bool { return strings.ContainsRune(" \t=\"\r\n", c) })
		if comment := slices.IndexFunc(f, func(word string) bool { return word[0] == '#' }); comment >= 0 {
			f = f[:comment]
		}
		if len(f) < 2 {
			continue
		}
		switch value := strings.Join(f[1:], " "); strings.ToLower(f[0]) {
		case "match":
			in = matchSome
			if outer != matchSome && strings.EqualFold(value, "all") {
				in = matchAll
			}
		case "include":
			for _, pattern := range f[1:] {
				if !path.IsAbs(pattern) {
					pattern = path.Join(path.Dir(sshdConfig), pattern)
				}
				included, err := r.expand(path.Clean(pattern))
				for _, name := range included {
					if err == nil {
						err = r.readSSHDFile(d, name, in, depth+1)
					}
				}
				if err != nil {
					return err
				}
			}
		default:
			d.add(f[0], value, in)
		}
	}
	return nil
}

// expand lists the files that match an absolute pattern, as glob(3) does.
func (r *run) expand(pattern string) ([]string, error) {
	dirs, base := []string{path.Dir(pattern)}, path.Base(pattern)
	if strings.ContainsAny(dirs[0], "*?[") {
		var err error
		if dirs, err = r.expand(dirs[0]); err != nil {
			return nil, err
		}
	}
	var out []string
	for _, dir := range dirs {
		names, err := r.ReadDir(dir)
		if err != nil && !isAbsent(err) && !errors.Is(err, syscall.ENOTDIR) {
			return nil, err
		}
		for _, name := range names {
			if ok, _ := path.Match(base, name); ok && (name[0] != '.' || base[0] == '.') {
				out = append(out, path.Join(dir, name))
			}
		}
	}
	return out, nil
}

// staleFile returns a file that has changed since the daemon read it, or "" if none has. A reload keeps the process,
// but writes its pid file again.
func (r *run) staleFile(d *sshDaemon) string {
	read := d.started
	if read.IsZero() {
		return ""
	}
	pidFile := d.settings["pidfile"]
	if !path.IsAbs(pidFile) {
		pidFile = "/run/sshd.pid"
	}
	if m, _ := r.Metadata(pidFile); m.Written.After(read) {
		read = m.Written
	}
	for _, file := range d.files {
		if m, _ := r.Metadata(file); m.Written.After(read) {
			return file
		}
	}
	return ""
}

// sshPorts returns the ports that the configuration of SSH names, also if its daemon is stopped at the moment.
func (r *run) sshPorts() []uint16 {
	daemons := r.sshDaemons()
	if len(daemons) == 0 && r.service("ssh.service", "sshd.service") != "" {
		daemons = append(daemons, r.readSSHD(nil))
	}
	var out []uint16
	for _, socket := range r.sshSockets() {
		out = append(out, socket.ports...)
	}
	for _, d := range daemons {
		out = slices.Concat(out, d.ports, d.addressPorts)
		if len(d.ports) == 0 {
			out = append(out, 22)
		}
	}
	return out
}
