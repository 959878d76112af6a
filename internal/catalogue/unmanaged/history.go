package unmanaged

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

var historiesClean = check{
	id: "shell-history-absent",
	verify: func(r *run) {
		homes, err := r.homes()
		if err != nil {
			r.unknown("/etc/passwd, /home", "readable", err)
			return
		}
		before := len(r.out)
		examined := 0
		for _, home := range homes {
			for _, file := range r.traces(home) {
				r.examineTrace(file)
				examined++
			}
		}
		if len(r.out) == before {
			r.pass("shell histories", cleanHistory, fmt.Sprintf("none in %d files of %d home directories", examined, len(homes)))
		}
	},
}

const cleanHistory = "no tokens, unseal keys or secrets that were written"

// homes lists the home directories of the accounts, and the directories below /home, which may belong to accounts of a
// directory service or to deleted ones.
func (r *run) homes() ([]string, error) {
	passwd, err := r.ReadFile("/etc/passwd")
	if err != nil {
		return nil, err
	}
	var out []string
	for line := range strings.Lines(string(passwd)) {
		if f := strings.Split(line, ":"); len(f) == 7 && path.IsAbs(f[5]) {
			out = append(out, path.Clean(f[5]))
		}
	}
	names, err := r.ReadDir("/home")
	if err != nil && !isAbsent(err) {
		return nil, err
	}
	for _, name := range names {
		out = append(out, path.Join("/home", name))
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

// historyDirectories are the directories below a home in which shells keep histories, or in which people put them.
var historyDirectories = strings.Fields(`
	.bash_sessions .zsh .zsh_sessions .cache .cache/zsh .config/bash .config/fish .config/nushell .config/zsh
	.local/share/atuin .local/share/bash .local/share/fish .local/share/powershell/PSReadLine .local/share/xonsh
	.local/share/zsh .local/state .local/state/bash .local/state/zsh`)

// isTokenFile recognises the files in which the CLIs store the token of a login.
func isTokenFile(p string) bool {
	name := path.Base(p)
	return strings.HasPrefix(name, ".vault-token") || strings.HasPrefix(name, ".bao-token")
}

// traces lists the histories and the token files of a home directory.
func (r *run) traces(home string) []string {
	entries := func(dir string) []string {
		names, err := r.ReadDir(dir)
		if err != nil && !isAbsent(err) && !strings.HasSuffix(err.Error(), "not a directory") {
			r.unknown(dir, cleanHistory, err)
		}
		paths := make([]string, len(names))
		for i, name := range names {
			paths[i] = path.Join(dir, name)
		}
		return paths
	}
	all := entries(home)
	for _, dir := range historyDirectories {
		if first, _, _ := strings.Cut(dir, "/"); slices.Contains(all, path.Join(home, first)) {
			all = append(all, entries(path.Join(home, dir))...)
		}
	}
	var out []string
	for _, p := range all {
		if !isTokenFile(p) && !secrets.IsHistory(p) {
			continue
		}
		if info, err := r.Stat(p); err == nil && info.Mode.IsDir() { // one history for each session
			out = append(out, entries(p)...)
		} else {
			out = append(out, p)
		}
	}
	return out
}

// examineTrace reports a file that contains secrets of the server.
func (r *run) examineTrace(file string) {
	info, err := r.Stat(file)
	if isAbsent(err) || err == nil && (!info.Mode.IsRegular() || info.Size == 0) {
		return // often a link to /dev/null
	}
	if err == nil && isTokenFile(file) {
		r.fail(file, "no stored token", "the token of a login",
			"# unless a program needs it, revoke the token as its owner (token revoke -self), then: rm "+quote(file))
		return
	}
	var content []byte
	if err == nil {
		content, err = r.ReadFile(file)
	}
	if err != nil {
		r.unknown(file, cleanHistory, err)
		return
	}
	var lines []string
	var ways []*secrets.Command
	for number, entry := range secrets.Entries(string(content)) {
		found := secrets.Commands(entry)
		if len(found) == 0 {
			continue
		}
		lines = append(lines, strconv.Itoa(number))
		if !slices.ContainsFunc(found, func(c *secrets.Command) bool { return slices.Contains(ways, c) }) {
			ways = append(ways, found[0])
		}
	}
	if len(lines) == 0 {
		return
	}
	fix := []string{
		"# first end the owner's other sessions, since a shell writes its history when it ends",
		"# revoke the tokens and replace the secrets in these lines: " + list(lines, ""),
	}
	// sed would replace a link by a copy of its target, and damage a history that is a database or JSON.
	if link, err := r.Lstat(file); err != nil || link.Mode&fs.ModeSymlink != 0 || bytes.IndexByte(content, 0) >= 0 ||
		path.Ext(file) == ".json" || oneLine(file) != file {
		fix = append(fix, "# then delete them from "+quote(file))
	} else {
		fix = append(fix, deleteCommands(file, ways))
	}
	r.fail(file, cleanHistory, fmt.Sprintf("%d in %s", len(lines), file),
		append(fix, "# in future enter secrets at the prompt or on standard input: vault login, vault kv put PATH KEY=-")...)
}

// deleteCommands returns the command that deletes from a history the commands with secrets, and no others.
func deleteCommands(file string, ways []*secrets.Command) string {
	script := `LC_ALL=C sed -i -E -e ':a' -e '/\\$/{$!{N;ba' -e '}}'` // joins continued lines
	for _, c := range ways {
		script += " -e " + hints.Quote(`\!`+c.Expression+`!d`)
	}
	return script + " " + quote(file)
}
