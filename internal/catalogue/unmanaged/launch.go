package unmanaged

import (
	"encoding/json"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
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
	followed  map[string]bool // Scripts may name each other many times.
}

func newLaunchReader(h host.Host) launchReader {
	return launchReader{h, map[string]string{}, map[string]bool{}}
}

// follow returns the text of a file the first time, and "" after that.
func (l launchReader) follow(file string) string {
	if l.followed[file] {
		return ""
	}
	l.followed[file] = true
	return l.text(file)
}

// startsServer reports whether words of a script start a server, and do not merely name it, as for pgrep.
func startsServer(words []string) bool {
	return len(words) > 2 && strings.IndexAny(words[2], "-$") == 0 && fromArguments(words, "") != nil
}

// daemonCommand returns the command that start-stop-daemon runs, and any other command as it is.
func daemonCommand(words []string) []string {
	end := slices.Index(words, "--")
	if end < 0 || !slices.ContainsFunc(words[:end], func(w string) bool { return path.Base(w) == "start-stop-daemon" }) {
		return words
	}
	for _, option := range []string{"--startas", "-a", "--exec", "-x"} {
		if i := slices.Index(words[:end], option); i >= 0 {
			return slices.Concat(words[i+1:i+2], words[end+1:])
		}
	}
	return words
}

// The limits for following scripts.
const (
	mostScriptDepth = 3
	mostScriptBytes = 256 << 10
)

// inCommand finds the server in the words of a command, also in a word that is itself a command, as after sh -c.
func (l launchReader) inCommand(words []string, depth int) (launch, bool) {
	words = daemonCommand(words)
	for i := range words {
		if depth < mostScriptDepth && strings.Contains(words[i], " ") {
			if found, ok := l.inText(words[i], depth+1); ok {
				return found, true
			}
		}
		if arguments := l.expand(words[i:]); startsServer(arguments) || depth == 0 && fromArguments(arguments, "") != nil {
			return launch{arguments: arguments}, true
		}
	}
	for _, word := range words {
		if word == "[" || word == "[[" || word == "test" { // It only looks at a file, which a later command may read.
			break
		}
		if !path.IsAbs(word) || depth >= mostScriptDepth {
			continue
		}
		if text := l.follow(word); strings.HasPrefix(text, "#!") || strings.HasSuffix(word, ".sh") {
			if found, ok := l.inText(text, depth+1); ok {
				found.files = append(found.files, word)
				return found, true
			}
		}
	}
	return launch{}, false
}

var (
	assignment = lazy.Regexp(`^\s*(?:export\s+|readonly\s+)?(\w+)\s*=\s*(.*)`)
	shellWord  = lazy.Regexp(`(?:"[^"]*"|'[^']*'|[^\s;&|<>"'])+|[;&|<>]`)
	valueEnd   = lazy.Regexp(`"[^"]*"|'[^']*'|(;|\s#)`)
	unquote    = strings.NewReplacer(`"`, "", "'", "")
)

// assignedValue returns the value in the rest of a line after an equals sign, without a comment or a further command.
func assignedValue(rest string) string {
	for _, m := range valueEnd().FindAllStringSubmatchIndex(rest, -1) {
		if m[2] >= 0 {
			rest = rest[:m[2]]
			break
		}
	}
	return unquote.Replace(strings.TrimSpace(rest))
}

// inText finds the server in a script, or in a supervisor's file with a line "command=…".
func (l launchReader) inText(text string, depth int) (launch, bool) {
	var sourced []string
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		if m := assignment().FindStringSubmatch(line); m != nil {
			l.variables[m[1]], line = assignedValue(m[2]), m[2]
		}
		var words []string
		for _, word := range append(shellWord().FindAllString(line, -1), ";") {
			comment := word[0] == '#'
			if !comment && !strings.Contains(";&|<>", word) {
				words = append(words, unquote.Replace(word))
				continue
			}
			if file := l.sourcedBy(words); file != "" && depth < mostScriptDepth {
				sourced = append(sourced, file)
				if found, ok := l.inText(l.follow(file), depth+1); ok {
					found.files = append(found.files, sourced...)
					return found, true
				}
			} else if len(words) > 0 && words[0] != "echo" {
				if found, ok := l.inCommand(words, depth); ok {
					found.files = append(found.files, sourced...)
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

// sourcedBy returns the file that a command reads into the shell, or "".
func (l launchReader) sourcedBy(words []string) string {
	if len(words) > 0 && words[0] == "then" {
		words = words[1:]
	}
	if len(words) < 2 || words[0] != "." && words[0] != "source" {
		return ""
	}
	if file := l.expand(words[1:2]); len(file) == 1 && path.IsAbs(file[0]) {
		return file[0]
	}
	return ""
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

// readEnvironment learns the variables that a unit gives to its commands.
func (l launchReader) readEnvironment(u host.Unit) {
	settings := strings.Join(shellWord().FindAllString(u.Properties["Environment"], -1), "\n")
	for _, file := range environmentFiles(l.Host, u) {
		settings += "\n" + l.text(file)
	}
	l.inText(settings, mostScriptDepth)
}

// launchOf reads how a unit starts a server.
func launchOf(h host.Host, u host.Unit) (launch, bool) {
	l := newLaunchReader(h)
	for _, words := range commands(u, "ExecStart") {
		if fromArguments(words, "") == nil || strings.Contains(strings.Join(words, ""), "$") {
			l.readEnvironment(u)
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
			if program := r.realPath(words[0]); !handsOver && !mentionsServer(path.Base(program)) { // a launcher such as snap
				return quote(program)
			}
		}
	}
	return ""
}
