package existing

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// secretCommand is a line of a history with a command that can have a secret in it. fish and zsh write a prefix.
var secretCommand = regexp.MustCompile(`(?m)^\s*(?:- cmd: |: \d+:\d+;)?\s*(?:sudo\s+(?:-\S+\s+)*)?(?:(?:[A-Z_]+=\S*\s+)*(?:\S*/)?(?:vault|bao)\s+(?:login|operator|write|kv|token|unwrap|unseal)\b|export\s+(?:VAULT|BAO)_TOKEN=)`)

// secretLine matches at least the lines of secretCommand, for sed.
const secretLine = `(vault|bao)\s+(login|operator|write|kv|token|unwrap|unseal)\b|(VAULT|BAO)_TOKEN=`

var historiesClean = check{
	id: "shell-history-clean",
	verify: func(r *run) {
		const want = "no vault login, write, kv, operator or token"
		if _, err := r.ReadFile("/etc/passwd"); err != nil {
			r.unknown("/etc/passwd", "readable", err)
			return
		}
		var found, files []string
		for _, home := range r.homes() {
			for _, name := range []string{".bash_history", ".zsh_history", ".ash_history", ".sh_history", ".local/share/fish/fish_history"} {
				file := path.Join(home, name)
				text, err := r.ReadFile(file)
				if err != nil && !isAbsent(err) && !strings.HasSuffix(err.Error(), "not a directory") {
					r.unknown(file, want, err)
				}
				if n := len(secretCommand.FindAll(text, -1)); n > 0 {
					found, files = append(found, fmt.Sprintf("%d in %s", n, file)), append(files, file)
				}
			}
		}
		r.hold(len(found) == 0, "shell histories", want, list(found, "none"),
			"# first end other sessions, since a shell writes its history when it ends; then revoke the tokens and replace the secrets in these lines",
			"sed -i -E '/"+secretLine+"/d' "+quote(files...),
			`echo 'export HISTIGNORE="vault *:bao *:sudo vault *:sudo bao *"' > /etc/profile.d/vault-history.sh`)
	},
}

// homes lists the home directories of the accounts.
func (r *run) homes() []string {
	passwd, _ := r.ReadFile("/etc/passwd")
	var out []string
	for line := range strings.Lines(string(passwd)) {
		if f := strings.Split(line, ":"); len(f) == 7 && path.IsAbs(f[5]) && !slices.Contains(out, path.Clean(f[5])) {
			out = append(out, path.Clean(f[5]))
		}
	}
	return out
}

var argumentsClean = check{
	id: "arguments-secretless",
	verify: func(r *run) {
		processes, err := r.Processes()
		if err != nil {
			r.unknown("/proc/*/cmdline", "no secrets", err)
			return
		}
		var found []string
		for _, p := range processes {
			for _, what := range p.Secrets {
				if strings.HasPrefix(what, "argument") {
					found = append(found, fmt.Sprintf("%s (process %d): %s", p.Name, p.PID, what))
				}
			}
		}
		r.hold(len(found) == 0, "/proc/*/cmdline", "no tokens or unseal keys", list(found, "none"),
			"# end the process, revoke the secret, and enter it on standard input: vault login -, vault operator unseal")
	},
}
