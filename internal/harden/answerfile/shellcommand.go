package answerfile

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// invocation is a simple command as the shell runs it.
type invocation struct {
	pos   syntax.Pos
	words []string
}

// input is what commands read from their standard input.
type input struct {
	pipe bool
	file string
	text string // of a here-document, with [expansion]
}

// inputOf returns the input that redirections set, or else the one around them.
func (s *shellCheck) inputOf(redirs []*syntax.Redirect) input {
	in := s.input
	for _, r := range redirs {
		switch {
		case r.Hdoc != nil:
			in = input{text: literal(r.Hdoc)}
		case r.Op == syntax.WordHdoc:
			in = input{text: literal(r.Word)}
		case r.Op == syntax.RdrIn:
			in = input{file: literal(r.Word)}
		}
	}
	return in
}

func (s *shellCheck) call(cmd *syntax.CallExpr, redirs []*syntax.Redirect, m mode) {
	for _, a := range cmd.Assigns {
		s.expansions(a)
	}
	words := make([]string, len(cmd.Args))
	for i, w := range cmd.Args {
		s.expansions(w)
		words[i] = literal(w)
	}
	c := invocation{cmd.Pos(), words}
	for _, r := range redirs {
		if r.Op == syntax.RdrOut || r.Op == syntax.AppOut || r.Op == syntax.RdrClob {
			s.writes(c, literal(r.Word))
		}
	}
	s.run(c, m)
}

var (
	shells = words("sh bash dash ash ksh mksh zsh")
	// fetchers are other programs that download.
	fetchers = words(`fetch-url preseed_fetch ftp tftp lftp sftp rsync scp nc ncat netcat socat telnet git svn hg aria2c axel wget2 lynx links elinks w3m http https xh pip pip3 npm gem
		cargo docker podman skopeo ansible-pull`)
	// readers are programs that can download, and do so only with a URL.
	readers = words("python python2 python3 perl ruby php node lua gpg apt-key")
	// harmless commands do not use the content of a file that they name.
	harmless = words("[ test rm ls stat echo printf logger sha256sum mkdir trap :")
	// packageTools install packages, and verify their signatures unless an option says otherwise.
	packageTools = words("anna-install apt-install apt-get apt aptitude dpkg dnf dnf5 yum microdnf rpm tasksel yum-config-manager")
	installing   = words("install reinstall localinstall groupinstall build-dep -i --install -U -Uvh -ivh --upgrade --import")
)

func words(text string) map[string]bool {
	out := map[string]bool{}
	for _, w := range strings.Fields(text) {
		out[w] = true
	}
	return out
}

// run checks a command, and the one that it runs: in-target, chroot, env.
func (s *shellCheck) run(c invocation, m mode) {
	for _, w := range c.words {
		s.packageSource(c.pos, w)
	}
	s.answers(c)
	for depth := s.depth; len(c.words) > 0; depth++ {
		if depth == maxScripts {
			s.stop(c.pos, "more than %d commands in one another", maxScripts)
			return
		}
		if body, ok := s.functions[c.words[0]]; ok {
			s.function(c, body, m)
			return
		}
		inner, ok := unwrap(c.words)
		if !ok {
			break
		}
		c.words = inner
	}
	if len(c.words) == 0 {
		return
	}
	name := path.Base(c.words[0])
	if options, ok := downloaders[name]; ok {
		s.download(c, name, options)
		return
	}
	for _, w := range c.words {
		if (shells[name] || name == "trap") && strings.ContainsAny(w, " \t\n") {
			continue // a script, whose commands are checked one by one
		}
		if lower := strings.ToLower(w); (strings.Contains(lower, "http://") || strings.Contains(lower, "ftp://")) && !strings.Contains(lower, "_proxy=") {
			s.bad(c.pos, "%s: must use https", show(w))
		}
	}
	switch {
	case strings.Contains(c.words[0], expansion) || name == "eval" || name == "." || name == "source" || name == "alias":
		s.bad(c.pos, "cannot check what %s runs", show(c.words[0]))
	case fetchers[name], readers[name] && s.readsURL(c):
		s.bad(c.pos, "unsupported %s: download with wget or curl, and verify with sha256sum -c", name)
	case shells[name]:
		s.shell(c, name, m)
	case name == "set":
		if unsetsErrexit(c.words[1:]) {
			s.bad(c.pos, "set %s: every error must stop the script", strings.Join(c.words[1:], " "))
		}
	case name == "trap":
		if args := slices.DeleteFunc(slices.Clone(c.words[1:]), func(w string) bool { return w == "--" }); len(args) > 1 && args[0] != "-" {
			s.traps = append(s.traps, trap{s.line(c.pos.Offset()), args[0]})
		}
	case name == "find":
		for i, w := range c.words {
			if slices.Contains([]string{"-exec", "-execdir", "-ok", "-okdir"}, w) {
				s.depth++
				s.run(invocation{pos: c.pos, words: c.words[i+1:]}, leniently)
				s.depth--
				break
			}
		}
	case packageTools[name]:
		s.packages(c, name)
	case name == "tee":
		for _, w := range c.words[1:] {
			s.write(c.pos, w, s.input.text)
		}
	default:
		s.logins(c, name)
	}
	s.written(c.pos, c.words[0])
	if !shells[name] && isShellScript(s.input.text) {
		s.nested(c.pos, s.input.text, syntax.LangBash, false, leniently) // for whenever it runs
	}
	if !harmless[name] && !shells[name] {
		for _, w := range c.words {
			s.uses(c.pos, w)
		}
	}
}

// answers checks commands that change the answers of a preseed while Debian's installer runs.
func (s *shellCheck) answers(c invocation) {
	if len(c.words) == 0 {
		return
	}
	settable := len(c.words) > 1 && (c.words[1] == "partman-auto/disk" || c.words[1] == "grub-installer/bootdev")
	if c.words[0] == "debconf-set-selections" || c.words[0] == "debconf-set" && !settable {
		s.bad(c.pos, "%s: write the answer into the preseed, where it is checked", show(strings.Join(c.words, " ")))
	}
}

// show returns a word for an error.
func show(word string) string {
	if word == expansion {
		return "an expansion"
	}
	return strings.ReplaceAll(word, expansion, "$…")
}

// function checks the body of a function where it is called.
func (s *shellCheck) function(c invocation, body *syntax.Stmt, m mode) {
	name := c.words[0]
	s.called[name] = true
	for _, w := range c.words[1:] {
		s.uses(c.pos, w)
	}
	s.grow(c.pos, int(body.End().Offset()-body.Pos().Offset()))
	delete(s.functions, name) // a call inside is recursion
	s.statement(body, m)
	s.functions[name] = body
}

func unsetsErrexit(options []string) bool {
	for i, w := range options {
		if w == "--" {
			return false
		}
		if strings.HasPrefix(w, "+") && (strings.Contains(w, "e") || strings.HasSuffix(w, "o") && i+1 < len(options) && options[i+1] == "errexit") {
			return true
		}
	}
	return false
}

// shell checks what a shell runs: the argument of -c, a file, or its input.
func (s *shellCheck) shell(c invocation, name string, m mode) {
	args, errexit, text, stdin := c.words[1:], false, false, false
	for len(args) > 0 && len(args[0]) > 1 && (args[0][0] == '-' || args[0][0] == '+') {
		option := args[0]
		args = args[1:]
		if option == "--" {
			break
		}
		if strings.HasPrefix(option, "--") {
			continue // --norc, --posix
		}
		errexit = errexit || option[0] == '-' && strings.Contains(option, "e")
		text = text || strings.Contains(option, "c")
		stdin = stdin || strings.Contains(option, "s")
		if strings.ContainsAny(option, "oO") && len(args) > 0 {
			errexit = errexit || args[0] == "errexit"
			args = args[1:]
		}
	}
	lang := s.lang
	switch name {
	case "bash", "ksh", "mksh", "zsh":
		lang = syntax.LangBash
	case "dash", "ash":
		lang = syntax.LangPOSIX
	}
	files := args
	if text && len(args) > 0 {
		files = args[1:]
	}
	for _, file := range files {
		if !strings.Contains(file, "/") {
			file = "./" + file // after cd
		}
		s.uses(c.pos, file)
	}
	switch {
	case text && len(args) > 0:
		s.nested(c.pos, args[0], lang, errexit, m)
	case text:
	case len(args) > 0 && !stdin && args[0] != "-" && args[0] != "/dev/stdin":
		s.written(c.pos, args[0])
	case s.input.pipe:
		s.bad(c.pos, "cannot check what %s reads from a pipe: write the output to a file, and verify it with sha256sum -c", name)
	case s.input.file != "":
		s.written(c.pos, s.input.file)
	case s.input.text != "":
		s.nested(c.pos, s.input.text, lang, errexit, m)
	}
}

// packages checks a command of a package manager.
func (s *shellCheck) packages(c invocation, name string) {
	for _, w := range c.words[1:] {
		if strings.Contains(w, "://") && strings.HasSuffix(w, ".repo") {
			s.bad(c.pos, "%s %s: download with wget or curl, and verify with sha256sum -c", name, w)
		}
	}
	if name != "apt-install" && name != "anna-install" && !slices.ContainsFunc(c.words, func(w string) bool { return installing[w] }) {
		return
	}
	groups := slices.ContainsFunc(c.words, func(w string) bool { return w == "group" || w == "groupinstall" })
	for _, w := range c.words[1:] {
		if group, ok := strings.CutPrefix(w, "@"); (ok || groups) && loginGroup(group) {
			s.bad(c.pos, "the group %s %s: install packages by their names", group, allowsLogin)
		}
		if strings.Contains(strings.ToLower(w), "https://") {
			s.bad(c.pos, "%s %s: download with wget or curl, and verify with sha256sum -c", name, w)
		}
		if login := loginPackage(w); login != "" {
			s.bad(c.pos, "%s %s", login, allowsLogin)
		}
	}
}

// logins checks commands that let somebody log in.
func (s *shellCheck) logins(c invocation, name string) {
	// Short options may share a word.
	has := func(letter string, long ...string) bool {
		return slices.ContainsFunc(c.words[1:], func(w string) bool {
			before, _, _ := strings.Cut(w, "=")
			return slices.Contains(long, before) || len(w) > 1 && w[0] == '-' && w[1] != '-' && strings.Contains(w, letter)
		})
	}
	hasAny := func(words ...string) bool {
		return slices.ContainsFunc(c.words[1:], func(w string) bool { return slices.Contains(words, w) })
	}
	starts := false
	switch name {
	case "chpasswd", "newusers", "ssh-import-id", "ssh-import-id-gh", "ssh-import-id-lp", "sshd", "dropbear", "telnetd":
		s.bad(c.pos, "%s %s", name, allowsLogin)
	case "cp", "mv", "install":
		if last := c.words[len(c.words)-1]; isAuthorizedKeys(last) {
			s.bad(c.pos, "%s %s", last, allowsLogin)
		}
	case "passwd":
		if !has("l", "--lock") {
			s.bad(c.pos, "passwd without --lock %s", allowsLogin)
		}
	case "useradd", "adduser":
		if has("p", "--password") || !has("r", "--system") && !has("S") {
			s.bad(c.pos, "%s %s: only system accounts without a password are allowed", name, allowsLogin)
		}
	case "usermod":
		if has("p", "--password") || has("U", "--unlock") {
			s.bad(c.pos, "usermod with a password %s", allowsLogin)
		}
	case "systemctl":
		starts = hasAny("enable", "reenable", "start", "restart", "unmask", "preset", "add-wants", "add-requires")
	case "service", "invoke-rc.d", "update-rc.d", "chkconfig":
		starts = hasAny("start", "restart", "enable", "defaults", "on")
	case "ln":
		starts = !hasAny("/dev/null") // which masks the unit
	}
	for _, w := range c.words[1:] {
		if starts && loginUnit(path.Base(w)) {
			s.bad(c.pos, "%s %s", w, allowsLogin)
		}
	}
}

// packageSource checks a word or a here-document for a repository that is not HTTPS, Debian's apart, and for what lets a package manager install packages
// without verifying their signature.
func (s *shellCheck) packageSource(pos syntax.Pos, text string) {
	text = strings.ToLower(strings.ReplaceAll(text, " ", ""))
	for _, insecure := range []string{
		"--allow-unauthenticated", "allowunauthenticated", "--allow-insecure-repositories", "allowinsecurerepositories", "--force-yes", "--force-bad-verify", "trusted=yes",
		"--nogpgcheck", "--no-gpg-checks", "gpgcheck=0", "gpgcheck=false", "gpgcheck=no", "--nosignature", "--nodigest", "baseurl=http://", "mirrorlist=http://", "metalink=http://",
	} {
		if strings.Contains(text, insecure) {
			s.bad(pos, "%s: packages must come over https, and be verified", insecure)
		}
	}
}
