package unmanaged

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"strings"
	"unicode"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// A fix is a shell script. Its commands can be pasted as they are, also twice, and what only a person can decide is a
// comment. No command restarts the server, which may be sealed afterwards. No command gives anybody more access, closes
// a way into the host, or takes a file or a device from the server or from other users of the host.

// unsure turns a fix into comments, below the reason why a person has to look at it first.
func unsure(reason string, fix ...string) []string {
	out := []string{"# " + oneLine(reason)}
	for line := range strings.Lines(strings.Join(fix, "\n")) {
		out = append(out, "# "+strings.TrimPrefix(strings.TrimSuffix(line, "\n"), "# "))
	}
	return out
}

// dropIn returns the commands that change settings of a server's unit. They take effect at the server's next start.
func (r *run) dropIn(s *Server, settings ...string) []string {
	all := oneLine(strings.Join(settings, ", "))
	switch {
	case s.Container != "":
		return []string{"# create the container again, with the equivalent of " + all}
	case s.Unit == "" && s.Supervisor != "":
		return []string{"# start the server by a systemd service of its own instead of " + s.Supervisor + ", with " + all}
	case s.Unit == "" && r.check.id != sandboxID:
		return []string{"# in the service of " + sandboxID + ": " + all}
	case s.Unit == "":
		return []string{"# start the server by a systemd service with " + all}
	case r.readOnly("/etc/systemd/system"): // as on NixOS
		return []string{"# in the system's configuration, give " + quote(s.Unit) + " these settings: " + all, s.restart()}
	}
	dir := "/etc/systemd/system/" + s.Unit + ".d"
	content := append([]string{"[Service]"}, settings...)
	return []string{"mkdir -p " + quote(dir), write(r.dropInFile(dir, content), content...), "systemctl daemon-reload", s.restart()}
}

// dropInFile names the file for a drop-in. It replaces no other content, since the unit would lose what an earlier fix
// or a person has set there. systemd reads a file with a number after the file without one.
func (r *run) dropInFile(dir string, content []string) string {
	file := dir + "/" + r.check.id + ".conf"
	for n := 2; r.exists(file) && r.value(file) != strings.Join(content, "\n"); n++ {
		file = fmt.Sprintf("%s/%s_%d.conf", dir, r.check.id, n)
	}
	return file
}

// restrict returns a fix that takes rights from a server's unit, or comments if hostcheck does not know what all the
// programs and libraries of the unit need.
func (r *run) restrict(s *Server, fix ...string) []string {
	if other := cmp.Or(r.otherProgram(s), r.library(s)); other != "" {
		return unsure("first check that "+other+" works with these settings:", fix...)
	}
	return fix
}

// readOnly reports whether a file is on a file system that is mounted read-only.
func (r *run) readOnly(file string) bool {
	m, _ := r.Metadata(file)
	return m.ReadOnly
}

// write returns the command that writes a file. Unlike a here-document it works with an indentation, as in a report.
func write(file string, lines ...string) string {
	return `printf '%s\n' ` + hints.Quote(strings.Join(lines, "\n")) + " > " + quote(file)
}

// restart says how to restart a server.
func (s *Server) restart() string {
	how := "# restart the server, standby nodes first"
	if s.Unit != "" {
		how += ": systemctl restart " + quote(s.Unit)
	} else if s.Supervisor != "" {
		how += ", through " + s.Supervisor
	}
	if s.Config != nil && s.Config.Settings != nil && s.Config.Settings.Below("seal") == "" {
		how += ", then unseal it"
	}
	return how
}

// reload is the command with which a server reads its certificates and response headers again, and opens its log files
// again. It signals the server alone, also after a restart: SIGHUP ends a shell, and makes a supervisor restart all its
// programs.
func (s *Server) reload() string {
	if s.Unit != "" && s.Container == "" && s.main {
		return "systemctl kill --signal=HUP --kill-who=main " + quote(s.Unit)
	}
	program := "(vault|bao)[^ /]*"
	if _, usual := productOf(s.Arguments[0]); !usual {
		program = regexp.QuoteMeta(path.Base(s.Arguments[0]))
	}
	return "pkill -HUP -f " + quote("^[^ ]*"+program+" server( |$)")
}

// configFiles lists the files of the configuration.
func (s *Server) configFiles() []string {
	var out []string
	if s.Config != nil {
		for _, f := range s.Config.Files {
			out = append(out, f.Path)
		}
	}
	return out
}

// isPlainWord reports whether a shell needs no quotes for a text.
func isPlainWord(text string) bool { return hints.Quote(text) == text }

// quote returns names of files or units as words of a shell. The server's account may have chosen them: no character may have another meaning, and none may
// end a comment.
func quote(names ...string) string {
	words := make([]string, len(names))
	for i, name := range names {
		words[i] = oneLine(name)
	}
	return hints.Quote(words...)
}

// oneLine replaces control characters.
func oneLine(text string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsControl(c) {
			return '?'
		}
		return c
	}, text)
}

// install returns the command that installs a package.
func (r *run) install(name string) string {
	for _, manager := range []string{"apt-get", "dnf", "zypper"} {
		if r.exists("/usr/bin/" + manager) {
			return manager + " install -y " + name
		}
	}
	return "# install " + name
}

// needs returns the command that installs the package with a program, or nothing if the host has the program.
func (r *run) needs(program, debian, others string) []string {
	for _, dir := range []string{"/usr/bin/", "/usr/sbin/", "/bin/", "/sbin/", "/run/current-system/sw/bin/"} {
		if r.exists(dir + program) {
			return nil
		}
	}
	if r.exists("/usr/bin/apt-get") {
		return []string{r.install(debian)}
	}
	return []string{r.install(others)}
}

// service returns the first of some units that the host has, since distributions name them differently.
func (r *run) service(names ...string) string {
	for _, name := range names {
		if u, err := r.UnitStatus(r.ctx, name); err == nil && u.LoadState == "loaded" {
			return name
		}
	}
	return ""
}

// active reports whether a unit runs, or listens.
func (r *run) active(name string) bool {
	u, err := r.UnitStatus(r.ctx, name)
	return err == nil && u.ActiveState == "active"
}

func (r *run) exists(p string) bool { _, err := r.Stat(p); return err == nil }
