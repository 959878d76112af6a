package answerfile

import (
	"path"
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// writtenFile is a file that the script writes.
type writtenFile struct {
	line int // where it is first written, in the user's file
	text strings.Builder
}

// writes remembers what a command writes to a file by a redirection.
func (s *shellCheck) writes(c invocation, file string) {
	if len(c.words) == 0 {
		return
	}
	switch c.words[0] {
	case "cat":
		for _, source := range c.words[1:] {
			if isAuthorizedKeys(file) && !strings.HasPrefix(source, "-") && source != "/dev/null" {
				s.bad(c.pos, "%s %s", file, allowsLogin)
			}
		}
		s.write(c.pos, file, s.input.text)
	case "echo", "printf":
		s.write(c.pos, file, strings.ReplaceAll(strings.Join(c.words[1:], " "), `\n`, "\n"))
	}
}

// write remembers the text of a file, for when that runs.
func (s *shellCheck) write(pos syntax.Pos, file, text string) {
	if isAuthorizedKeys(file) && strings.TrimSpace(text) != "" {
		s.bad(pos, "%s %s", file, allowsLogin)
	}
	if !strings.HasPrefix(file, "/") {
		return
	}
	key := fileKey(file)
	if s.files[key] == nil {
		s.files[key] = &writtenFile{line: s.line(pos.Offset())}
	}
	s.files[key].text.WriteString(text + "\n")
}

// written checks a script that the script has written. It does so once.
func (s *shellCheck) written(pos syntax.Pos, file string) {
	if f, ok := s.files[fileKey(file)]; ok {
		delete(s.files, fileKey(file))
		s.nested(pos, f.text.String(), syntax.LangBash, false, leniently)
	}
}

// readsURL reports whether a command has a URL in its arguments, its input or a file that the script has written.
func (s *shellCheck) readsURL(c invocation) bool {
	texts := append([]string{s.input.text}, c.words...)
	for _, file := range append([]string{s.input.file}, c.words[1:]...) {
		if f, ok := s.files[fileKey(file)]; ok {
			texts = append(texts, f.text.String())
		}
	}
	text := strings.Join(texts, "\n")
	s.grow(c.pos, len(text))
	return strings.Contains(text, "://")
}

func isAuthorizedKeys(file string) bool { return strings.HasPrefix(path.Base(file), "authorized_keys") }

// isShellScript reports whether a text begins with #! and a shell.
func isShellScript(text string) bool {
	line, ok := strings.CutPrefix(text, "#!")
	line, _, _ = strings.Cut(line, "\n")
	words := strings.Fields(line)
	if len(words) > 1 && path.Base(words[0]) == "env" {
		words = words[1:]
	}
	return ok && len(words) > 0 && shells[path.Base(words[0])]
}

// cronJob matches a line of a crontab before the user or the command.
var cronJob = regexp.MustCompile(`^\s*(@[a-z]+|[0-9*](\S*\s+\S+){4})\s+`)

// commandsOf returns what a file makes the system run later: a script, jobs of cron, or the commands of a unit.
func commandsOf(file, text string) string {
	dir, extension := path.Dir(file), path.Ext(file)
	var out strings.Builder
	switch {
	case isShellScript(text), dir == "/etc/profile.d":
		return text
	case dir == "/etc/cron.d", file == "/etc/crontab", strings.HasPrefix(dir, "/var/spool/cron"):
		for line := range strings.Lines(text) {
			schedule := cronJob.FindString(line)
			command := line[len(schedule):]
			if !strings.HasPrefix(dir, "/var/spool/cron") {
				_, command, _ = strings.Cut(command, " ") // the user
			}
			if schedule != "" {
				out.WriteString(strings.TrimSpace(command) + "\n")
			}
		}
	case strings.Contains(dir, "/systemd/") && (extension == ".service" || extension == ".conf"):
		for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
			key, command, _ := strings.Cut(strings.TrimSpace(line), "=")
			command = strings.TrimLeft(command, "@-:+!| \t")
			// Others are programs of the user's, to which a URL is no download.
			name := path.Base(strings.Split(command, " ")[0])
			if _, downloads := downloaders[name]; strings.HasPrefix(key, "Exec") && (downloads || shells[name] || fetchers[name] || loginUnit(name)) {
				out.WriteString(command + "\n")
			}
		}
	}
	return out.String()
}
