package unmanaged

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

// rotation is a rule of logrotate.
type rotation struct {
	file       string
	patterns   []string
	copies     bool   // It has copytruncate, so the server can keep the file open.
	script     string // what runs after a rotation
	namesOwner bool   // Its directive create names the owner of the new file.
}

var (
	// leftOver matches the files that logrotate does not read in a directory.
	leftOver = lazy.Regexp(`(~|,v|\.(bak|cfsaved|disabled|dpkg-\w+|rpm(new|orig|save)|swp|ucf-\w+))$`)
	// reopening matches a command that makes a server open its logs again.
	reopening = lazy.Regexp(`(?m)^[^#\n]*(HUP|hup|kill\s+-1\b|reload|restart)`)
	ruleWord  = lazy.Regexp(`"[^"]*"|'[^']*'|[^\s{]+`)
)

// parseRotations reads the rules in a file of logrotate.
func parseRotations(file, text string) []rotation {
	var out []rotation
	rule, inRule, script := rotation{file: file}, false, ""
	for line := range strings.Lines(text) {
		words := ruleWord().FindAllString(line, -1)
		first := append(words, "")[0]
		switch {
		case script != "" && first == "endscript":
			script = ""
		case script == "postrotate", script == "lastaction":
			rule.script += line
		case script != "", strings.HasPrefix(first, "#"):
		case !inRule:
			for _, word := range words {
				if path.IsAbs(unquote.Replace(first)) {
					rule.patterns = append(rule.patterns, unquote.Replace(word))
				}
			}
			inRule = strings.Contains(line, "{")
		case first == "}":
			out, rule, inRule = append(out, rule), rotation{file: file}, false
		case first == "copytruncate":
			rule.copies = true
		case first == "create":
			rule.namesOwner = len(words) > 2
		case slices.Contains([]string{"firstaction", "lastaction", "postrotate", "preremove", "prerotate"}, first):
			script = first
		}
	}
	return out
}

// rotationOf finds the rule for a log.
func (r *run) rotationOf(log string) (rotation, bool) {
	for _, file := range r.filesIn("/etc/logrotate.conf", "/etc/logrotate.d") {
		if leftOver().MatchString(file) {
			continue
		}
		text, _ := r.ReadFile(file)
		for _, rule := range parseRotations(file, string(text)) {
			if slices.ContainsFunc(rule.patterns, func(pattern string) bool {
				direct, _ := path.Match(pattern, log)
				linked, _ := path.Match(path.Base(pattern), path.Base(log))
				return direct || linked && r.realPath(path.Dir(pattern)) == path.Dir(log)
			}) {
				return rule, true
			}
		}
	}
	return rotation{}, false
}

// checkRotation checks that logrotate rotates a log, and that the server then writes to the new file.
func (r *run) checkRotation(s *Server, log string) {
	const want = "rotated by logrotate"
	output := !slices.Contains(r.auditLogs(s), log) // The server cannot open its standard output again.
	rule, found := r.rotationOf(log)
	install := r.needs("logrotate", "logrotate", "logrotate")
	reopen := []string{"  create", "  postrotate", "    " + s.reload() + " || true", "  endscript"}
	if output {
		reopen = []string{"  copytruncate"}
	}
	switch {
	case !found:
		r.fail(log, want, "in no file of /etc/logrotate.d", append(install, r.rotate(s, log, reopen)...)...)
	case install != nil:
		r.fail(log, want, "logrotate is not installed", install...)
	case !rule.copies && (output || !reopening().MatchString(rule.script)):
		r.fail(log, want, rule.file+" renames it, but the server goes on writing to the old file",
			unsure("add to the rule in "+quote(rule.file)+":", reopen...)...)
	default:
		r.pass(log, want, "rotated by "+rule.file)
	}
}

// rotate returns the commands that write a rule for a log.
func (r *run) rotate(s *Server, log string, reopen []string) []string {
	lines := []string{`"` + oneLine(log) + `" {`, "  daily", "  rotate 365", "  compress", "  delaycompress", "  missingok"}
	if dir, _ := r.Stat(path.Dir(log)); dir.Mode&0o022 != 0 { // logrotate skips such a directory unless it is told so.
		lines = append(lines, "  su root root")
	}
	name := s.Product.ID + regexp.MustCompile(`\W+`).ReplaceAllString(log, "-")
	fix := []string{write("/etc/logrotate.d/"+name, slices.Concat(lines, reopen, []string{"}"})...)}
	if strings.Contains(s.reload(), "pkill") {
		fix = append(r.needs("pkill", "procps", "procps-ng"), fix...)
	}
	if strings.ContainsAny(log, "\"*?[\\") || oneLine(log) != log || r.readOnly("/etc/logrotate.d") {
		return unsure("give logrotate a rule like this one:", fix...)
	}
	return append(fix, "# this rule deletes entries after a year: change rotate to what you have to keep")
}
