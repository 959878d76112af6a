package answerfile

import (
	"path"
	"slices"
	"strings"
)

// wrapper is a program that runs the command in its arguments.
type wrapper struct {
	short, long string // options with a value in the next argument
	operands    int    // arguments before the command
}

var wrappers = map[string]wrapper{
	"busybox":        {},
	"builtin":        {},
	"chroot":         {long: "userspec groups", operands: 1},
	"chrt":           {operands: 1},
	"command":        {},
	"curtin":         {short: "tc", long: "target config", operands: 1}, // curtin in-target
	"eatmydata":      {},
	"env":            {short: "uC", long: "unset chdir"},
	"exec":           {short: "a"},
	"flock":          {short: "wE", long: "wait timeout", operands: 1},
	"in-target":      {},
	"ionice":         {short: "cn", long: "class classdata"},
	"log-output":     {short: "t"},
	"nice":           {short: "n", long: "adjustment"},
	"nohup":          {},
	"nsenter":        {short: "tSG", long: "target setuid setgid"},
	"setpriv":        {long: "reuid regid groups inh-caps bounding-set"},
	"setsid":         {},
	"stdbuf":         {short: "ioe", long: "input output error"},
	"strace":         {short: "eo"},
	"sudo":           {short: "ugCDRT", long: "user group"},
	"systemd-nspawn": {short: "DMi", long: "directory machine image bind bind-ro"},
	"systemd-run":    {short: "pMEu", long: "property machine setenv unit description slice"},
	"time":           {short: "fo", long: "format output"},
	"timeout":        {short: "sk", long: "signal kill-after", operands: 1},
	"unshare":        {short: "RwSG", long: "root wd setuid setgid propagation"},
	"watch":          {short: "n", long: "interval"},
	"xargs":          {short: "adEILnPs", long: "arg-file delimiter max-lines max-args max-procs max-chars"},
}

// scriptOptions are options with a script.
var scriptOptions = map[string][]string{
	"env": {"-S", "--split-string"}, "flock": {"-c", "--command"}, "runuser": {"-c", "--command"}, "script": {"-c", "--command"}, "su": {"-c", "--command"},
}

// unwrap returns the command that a program runs, none if that is not given, and false if the program is not known to run one.
func unwrap(words []string) ([]string, bool) {
	name := path.Base(words[0])
	for i, w := range words {
		before, script, ok := strings.Cut(w, "=")
		if slices.Contains(scriptOptions[name], before) {
			if !ok && i+1 < len(words) {
				script = words[i+1]
			}
			return []string{"sh", "-c", script}, true
		}
	}
	if name == "su" {
		return []string{"sh"}, true
	}
	w, ok := wrappers[name]
	if !ok || name == "command" && len(words) > 1 && (words[1] == "-v" || words[1] == "-V") {
		return nil, false
	}
	operands := w.operands
	for i := 1; i < len(words); i++ {
		option := words[i]
		long, isLong := strings.CutPrefix(option, "--")
		switch {
		case isLong:
			if slices.Contains(strings.Fields(w.long), long) {
				i++
			}
		case strings.HasPrefix(option, "-"):
			if len(option) == 2 && strings.Contains(w.short, option[1:]) {
				i++
			}
		case name == "env" && strings.Contains(option, "="):
		case operands > 0:
			operands--
		default:
			return words[i:], true
		}
	}
	if name == "chroot" {
		return []string{"sh"}, true
	}
	return nil, true
}
