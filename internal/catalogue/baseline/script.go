package baseline

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

// command is where a command of a script can begin.
const command = `(?:^|[;&|({]|\b(?:if|while|until|then|do|else)\b)[ \t]*`

// setsVariable matches the places where a script or unit sets a variable, up to its name: assignments, loops, read, and Environment=. An interpreter's
// own parser would not help, because scripts are in any language.
var setsVariable = lazy.Regexp(`(?m)` +
	command + `(?:(?:export|local|readonly|declare|typeset|my|let|const|var)[ \t]+)?(?:-[a-zA-Z]+[ \t]+)*\$?([a-z][a-z0-9_]*)(?:\[[^\]\n]*\])?[ \t]*[-+:?]?=[^=~]` +
	`|` + command + `(?:for|foreach|select)[ \t]+\(?(?:(?:my|let|const|var)[ \t]+)?\$?([a-z][a-z0-9_]*)[ \t]+(?:in|of|\()` +
	`|` + command + `(?:[A-Z]+=\S*[ \t]+)?(?:read|mapfile|readarray|getopts|printf[ \t]+-v)((?:[ \t]+[^\s;&|<>]+)+)` +
	`|^Environment=["']?([a-z][a-z0-9_]*)=` +
	`|\$\{([a-z][a-z0-9_]*):?=`)

var commentLine = lazy.Regexp(`(?m)^[ \t]*#.*`)

// setBy returns the variables that a text sets itself. A value that refers to its own variable, such as api_port=${api_port}, is the way to bring a
// parameter of the catalogue into a script, and does not count.
func setBy(text string) map[string]bool {
	own := map[string]bool{}
	text = commentLine().ReplaceAllString(text, "")
	for _, at := range setsVariable().FindAllStringSubmatchIndex(text, -1) {
		for group := 1; group < len(at)/2; group++ {
			if at[2*group] < 0 {
				continue
			}
			value := text[at[2*group+1]:]
			if end := strings.IndexAny(value, "\n;)"); end >= 0 {
				value = value[:end]
			}
			for name := range strings.FieldsSeq(text[at[2*group]:at[2*group+1]]) {
				if _, decided := own[name]; !decided {
					own[name] = !strings.Contains(value, "${"+name+"}")
				}
			}
		}
	}
	return own
}

// scriptNotices lists the places where a script of a site control has a parameter that the site's files do not declare, such as ${console}. Its author
// may have meant a variable of the script.
func (c *Catalogue) scriptNotices() []string {
	builtIn := map[string]bool{}
	for _, p := range c.Parameters[:c.builtIn] {
		builtIn[p.Name] = true
	}
	var notices []string
	var look func(file string, n *yaml.Node)
	look = func(file string, n *yaml.Node) {
		if n.Kind == yaml.ScalarNode && strings.HasPrefix(n.Value, "#!") {
			own := setBy(n.Value)
			for _, use := range parameterUse().FindAllStringSubmatch(n.Value, -1) {
				if name := use[1]; builtIn[name] && !own[name] && !strings.HasPrefix(use[0], "$$") {
					own[name] = true // once
					notices = append(notices, fmt.Sprintf("%s: ${%s} in this script is replaced by the parameter %[2]s; for a variable of the script write $${%[2]s}", place(file, n.Line), name))
				}
			}
		}
		for _, child := range n.Content {
			look(file, child)
		}
	}
	for _, e := range c.entries {
		for _, r := range e.resources {
			if e.site {
				look(e.file, r.node)
			}
		}
	}
	return notices
}
