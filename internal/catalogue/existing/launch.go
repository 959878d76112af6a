package existing

import (
	"context"
	"encoding/json"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// launch is the command with which a unit, a script or a supervisor would start a server.
type launch struct {
	arguments []string // from the server's program on
	files     []string // the scripts and other files through which the command was found
}

// launchReader follows a command through shells, wrappers and scripts. It does not run or fully parse them: it looks
// for the words "vault server", and expands the variables whose assignments it has seen.
type launchReader struct {
	host.Host
	variables map[string]string
}

// The limits for following scripts.
const (
	mostScriptDepth = 3
	mostScriptBytes = 256 << 10
)

// inCommand finds the server in the words of a command, also in a word that is itself a command, as after sh -c.
func (l launchReader) inCommand(words []string, depth int) (launch, bool) {
	for i := range words {
		if depth < mostScriptDepth && strings.Contains(words[i], " ") {
			if found, ok := l.inText(words[i], depth+1); ok {
				return found, true
			}
		}
		if arguments := l.expand(words[i:]); fromArguments(arguments, "") != nil {
			return launch{arguments: arguments}, true
		}
	}
	for _, word := range words {
		if !path.IsAbs(word) || depth >= mostScriptDepth {
			continue
		}
		if text := l.text(word); strings.HasPrefix(text, "#!") || strings.HasSuffix(word, ".sh") {
			if found, ok := l.inText(text, depth+1); ok {
				found.files = append(found.files, word)
				return found, true
			}
		}
	}
	return launch{}, false
}

var (
	assignment = regexp.MustCompile(`^\s*(?:export\s+|readonly\s+)?(\w+)\s*=\s*(.*)`)
	shellWord  = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|[^\s;&|<>"'])+|[;&|<>]`)
	unquote    = strings.NewReplacer(`"`, "", "'", "")
)

// inText finds the server in a script, or in a supervisor's file with a line "command=…".
func (l launchReader) inText(text string, depth int) (launch, bool) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		if m := assignment.FindStringSubmatch(line); m != nil {
			l.variables[m[1]], line = unquote.Replace(strings.TrimSpace(m[2])), m[2]
		}
		var words []string
		for _, word := range append(shellWord.FindAllString(line, -1), ";") {
			comment := word[0] == '#'
			if !comment && !strings.Contains(";&|<>", word) {
				words = append(words, unquote.Replace(word))
				continue
			}
			if len(words) > 0 && words[0] != "echo" {
				if found, ok := l.inCommand(words, depth); ok {
					return found, true
				}
			}
			if words = nil; comment {
				break
			}
		}
	}
	return launch{}, false
}

// expand replaces the variables that are known, and splits their values into words.
func (l launchReader) expand(words []string) []string {
	const mostWords = 64
	var out []string
	for _, word := range words[:min(len(words), mostWords)] {
		if !strings.Contains(word, "$") {
			out = append(out, word)
			continue
		}
		for range 2 { // A value may name further variables.
			word = os.Expand(word[:min(len(word), 1024)], func(name string) string {
				if value, ok := l.variables[name]; ok {
					return value[:min(len(value), 1024)]
				}
				return "${" + name + "}"
			})
		}
		out = append(out, strings.Fields(word)...)
	}
	return out
}

// text returns the content of a file that is small enough to be a script, and otherwise "".
func (l launchReader) text(file string) string {
	if info, err := l.Stat(file); err != nil || !info.Mode.IsRegular() || info.Size > mostScriptBytes {
		return ""
	}
	content, _ := l.ReadFile(file)
	return string(content)
}

// launchOf reads how a unit starts a server.
func launchOf(h host.Host, u host.Unit) (launch, bool) {
	l := launchReader{h, map[string]string{}}
	for _, words := range commands(u, "ExecStart") {
		if fromArguments(words, "") == nil || strings.Contains(strings.Join(words, ""), "$") {
			settings := strings.Join(shellWord.FindAllString(u.Properties["Environment"], -1), "\n")
			for _, file := range environmentFiles(h, u) {
				settings += "\n" + l.text(file)
			}
			l.inText(settings, mostScriptDepth)
		}
		if found, ok := l.inCommand(words, 0); ok {
			return found, true
		}
	}
	return launch{}, false
}

// commands reads a property such as ExecStart, which lists a path, the arguments and more for each command, as JSON.
func commands(u host.Unit, property string) [][]string {
	var all [][]json.RawMessage
	_ = json.Unmarshal([]byte(u.Properties[property]), &all) // A unit of another type has none.
	var out [][]string
	for _, one := range all {
		var program string
		var words []string
		if len(one) > 1 && json.Unmarshal(one[0], &program) == nil && json.Unmarshal(one[1], &words) == nil {
			out = append(out, append([]string{program}, words[min(1, len(words)):]...))
		}
	}
	return out
}

// environmentFiles lists the environment files of a unit that exist.
func environmentFiles(h host.Host, u host.Unit) []string {
	var all [][]any // of paths, each with whether it may be missing
	_ = json.Unmarshal([]byte(u.Properties["EnvironmentFiles"]), &all)
	var out []string
	for _, one := range all {
		if len(one) == 0 {
			continue
		}
		if file, ok := one[0].(string); ok {
			if _, err := h.Stat(file); !isAbsent(err) {
				out = append(out, file)
			}
		}
	}
	return out
}

// stoppedUnits lists the servers of units that do not run.
func stoppedUnits(ctx context.Context, h host.Host) []*Server {
	names := []string{"vault.service", "openbao.service"}
	add := func(name string) {
		if strings.HasSuffix(name, ".service") && !strings.HasSuffix(name, "@.service") && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	units, _ := h.Units(ctx)
	for _, u := range units {
		if mentionsServer(u.Name) || u.ActiveState == "failed" {
			add(u.Name)
		}
	}
	const own = "/etc/systemd/system/" // systemd forgets a unit that is neither enabled nor running.
	files, _ := h.ReadDir(own)
	for _, name := range files {
		if info, err := h.Lstat(own + name); mentionsServer(name) ||
			err == nil && info.Mode.IsRegular() && mentionsServer(launchReader{Host: h}.text(own+name)) {
			add(name)
		}
	}
	var out []*Server
	for _, name := range names {
		u, err := h.Unit(ctx, name)
		if err != nil || u.LoadState != "loaded" || u.ActiveState == "active" {
			continue
		}
		if found, ok := launchOf(h, u); ok && !slices.ContainsFunc(out, func(s *Server) bool { return s.Unit == u.Name }) {
			s := fromArguments(found.arguments, "")
			s.Unit, s.dir = u.Name, strings.TrimLeft(u.Properties["WorkingDirectory"], "!-") // Both mean "may be missing".
			s.scripts = found.files
			s.read(h)
			out = append(out, s)
		}
	}
	return out
}

func mentionsServer(text string) bool {
	text = strings.ToLower(text)
	return strings.Contains(text, "vault") || strings.Contains(text, "bao")
}

// supervisorFiles are the places in which other supervisors than systemd keep one file or directory for each program.
var supervisorFiles = []struct{ supervisor, dir, file string }{
	{"supervisord", "/etc/supervisor/conf.d", ""},
	{"supervisord", "/etc/supervisord.d", ""},
	{"runit", "/etc/sv", "run"},
	{"runit", "/etc/service", "run"},
	{"s6", "/etc/services.d", "run"},
	{"an init script", "/etc/init.d", ""},
}

// supervised lists the servers that other supervisors than systemd are configured to start.
func supervised(h host.Host) []*Server {
	var out []*Server
	for _, place := range supervisorFiles {
		names, _ := h.ReadDir(place.dir)
		for _, name := range names {
			if place.dir == "/etc/init.d" && !mentionsServer(name) {
				continue
			}
			file := path.Join(place.dir, name, place.file)
			l := launchReader{h, map[string]string{}}
			if found, ok := l.inText(l.text(file), 1); ok {
				s := fromArguments(found.arguments, "")
				s.Supervisor, s.scripts = place.supervisor, append(found.files, file)
				out = append(out, s)
			}
		}
	}
	return out
}

// otherProgram names a program other than the server that its unit runs when it starts, or returns "".
func (r *run) otherProgram(s *Server) string {
	if s.Unit == "" || s.Container != "" {
		return ""
	}
	u, _ := r.Unit(r.ctx, s.Unit)
	for _, property := range []string{"ExecCondition", "ExecStartPre", "ExecStart", "ExecStartPost"} {
		for _, words := range commands(u, property) {
			if len(words) == 3 && words[1] == "-c" && !strings.ContainsAny(words[2], ";&|<>`(") { // A shell that only starts it.
				words = append(strings.Fields(strings.TrimPrefix(words[2], "exec ")), "")
			}
			handsOver := len(words) > 1 && path.Base(words[0]) == handOver[0] && words[1] == handOver[1]
			if fromArguments(words, "") == nil && !handsOver {
				return quote(words[0])
			}
		}
	}
	return ""
}
