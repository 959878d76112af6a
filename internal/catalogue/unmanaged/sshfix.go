package unmanaged

import (
	"cmp"
	"encoding/base64"
	"path"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/access"
)

// The fixes in this file turn ways to log in off. A fix is a command only if hostcheck has seen that each account keeps
// another way: a plain key that the daemon accepts on its own, for every connection.

// disable returns the fix that sets a setting to no.
func (r *run) disable(d *sshDaemon, name string) []string {
	line := name + " no"
	if method := d.requiredMethod(name); method != "" {
		return []string{keepRequired(name, method)}
	}
	if d.flags[strings.ToLower(name)] {
		return []string{"# when everybody logs in with a key, and not as root, remove -o " + name + " from the command line of sshd"}
	}
	// The first value of a setting counts, and a repetition does no harm.
	fix := []string{"sed -i --follow-symlinks '1i " + line + "' " + quote(d.file)}
	// Where systemd listens, the daemon starts with the next connection, and sshd -t needs a directory of the service.
	if unit := r.service("ssh.service", "sshd.service"); unit != "" && r.active(unit) && d.file == sshdConfig {
		fix = append(fix, "sshd -t && systemctl try-reload-or-restart "+unit)
	} else if !d.started.IsZero() {
		fix = append(fix, "# reload sshd")
	}
	content, _ := r.ReadFile(d.file)
	if r.readOnly(d.file) || len(content) == 0 || strings.HasPrefix(d.file, "/usr/") {
		return []string{"# when everybody logs in with a key, and not as root, set " + line + " in the configuration of sshd"}
	}
	if name == "PermitRootLogin" {
		return unsure("when another account can log in with a key and use sudo:", fix...)
	}
	if who := r.lockedOut(d); who != "" {
		return unsure("when "+who+" can log in with a key:", fix...)
	}
	if module := r.furtherPAMModule(d); module != "" {
		return unsure("when nobody logs in through "+module+", which needs this setting:", fix...)
	}
	if file := r.staleFile(d); file != "" {
		return unsure("a reload also applies the changes to "+quote(file)+" that sshd has not read. When they are meant:", fix...)
	}
	return fix
}

// removeExceptions returns the fix for a setting that is off, except in Match blocks.
func (d *sshDaemon) removeExceptions(name string) string {
	if method := d.requiredMethod(name); method != "" {
		return keepRequired(name, method)
	}
	return "# when those whom they apply to log in with a key, and not as root, remove " + name + " from the Match blocks"
}

// methodOfSetting names the method of AuthenticationMethods that a setting enables.
var methodOfSetting = map[string]string{
	"PasswordAuthentication":       "password",
	"KbdInteractiveAuthentication": "keyboard-interactive",
}

// requiredMethod returns the method that a setting enables if AuthenticationMethods names it for any connection, and ""
// otherwise.
func (d *sshDaemon) requiredMethod(name string) string {
	lists := []string{d.settings["authenticationmethods"]}
	for _, m := range d.matches {
		if m[0] == "authenticationmethods" {
			lists = append(lists, m[1])
		}
	}
	method := methodOfSetting[name]
	if !strings.Contains(strings.Join(lists, " "), method) {
		return ""
	}
	return method
}

// keepRequired returns the fix for a setting that somebody needs, as a second factor does.
func keepRequired(name, method string) string {
	return "# keep " + name + ": AuthenticationMethods requires " + method + ". When everybody has a key, " +
		"require publickey in each list of AuthenticationMethods, also outside the Match blocks"
}

// lockedOut names who may be unable to log in without a password, or returns "" if everybody has a key.
func (r *run) lockedOut(d *sshDaemon) string {
	const everybody = "everybody"
	accounts, err := access.ReadAccounts(r.Host)
	sharesFiles := len(r.sshDaemons()) > 1 // Another daemon may read the same files with other flags.
	if err != nil || sharesFiles || !d.keyIsEnough() || r.hasUnlistedAccounts() {
		return everybody
	}
	var without []string
	people := 0
	for _, a := range accounts.All {
		if !d.admitsByPassword(a) {
			continue
		}
		people++
		if !r.hasUsableKey(d, a) {
			without = append(without, a.Name)
		}
	}
	if people == 0 {
		return everybody
	}
	return list(without, "")
}

// authorizedKeys is the file in a home directory that sshd reads by default.
const authorizedKeys = ".ssh/authorized_keys"

// keyIsEnough reports whether a key in [authorizedKeys] lets every connection in. hostcheck does not work out to whom
// a Match block applies.
func (d *sshDaemon) keyIsEnough() bool {
	if len(d.matches) > 0 || strings.EqualFold(d.settings["pubkeyauthentication"], "no") {
		return false
	}
	for _, condition := range []string{"authenticationmethods", "revokedkeys"} {
		if d.settings[condition] != "" {
			return false
		}
	}
	files := strings.Fields(cmp.Or(d.settings["authorizedkeysfile"], authorizedKeys))
	return slices.Contains(files, authorizedKeys)
}

// hasUnlistedAccounts reports whether the host may have people that /etc/passwd does not list.
func (r *run) hasUnlistedAccounts() bool {
	for line := range strings.Lines(r.value("/etc/nsswitch.conf")) {
		line, _, _ = strings.Cut(line, "#")
		sources, isAccounts := strings.CutPrefix(strings.TrimSpace(line), "passwd:")
		if isAccounts && slices.ContainsFunc(strings.Fields(sources), isDirectoryService) {
			return true
		}
	}
	homes, _ := r.ReadDir("/var/lib/systemd/home") // of systemd-homed
	return len(homes) > 0
}

func isDirectoryService(source string) bool { return source != "files" && source != "systemd" }

// pamDirectories contain the files of PAM: those of the host, then those of the distribution.
var pamDirectories = []string{"/etc/pam.d", "/usr/lib/pam.d", "/usr/etc/pam.d"}

// pamInclude matches a line that takes the authentication from another file. Its group is the file.
var pamInclude = lazy.Regexp(`(?m)^\s*(?:@include|-?auth\s+(?:include|substack))\s+(\S+)`)

// pamAuthentication matches a line that authenticates. Its group is the module.
var pamAuthentication = lazy.Regexp(`(?m)^\s*-?auth\s[^#\n]*?\b(pam_\w+)\.so`)

// usualPAMModules admit nobody who does not know the account's own password.
var usualPAMModules = strings.Fields(`
	pam_cap pam_deny pam_env pam_faildelay pam_faillock pam_localuser pam_nologin pam_permit pam_sepermit pam_succeed_if
	pam_tally2 pam_unix pam_usertype`)

// furtherPAMModule names a module by which other people than the holder of an account's key may log in to it, such as
// the one for Vault's one-time passwords. It returns "" if there is none.
func (r *run) furtherPAMModule(d *sshDaemon) string {
	names := []string{cmp.Or(d.settings["pamservicename"], "sshd")}
	for i := 0; i < len(names) && i < maxSSHDFiles; i++ {
		text := r.pamFile(names[i])
		for _, m := range pamAuthentication().FindAllStringSubmatch(text, -1) {
			if !slices.Contains(usualPAMModules, m[1]) {
				return m[1]
			}
		}
		for _, m := range pamInclude().FindAllStringSubmatch(text, -1) {
			if !slices.Contains(names, m[1]) {
				names = append(names, m[1])
			}
		}
	}
	return ""
}

// pamFile returns the text of the file that PAM reads for a name, or "" if there is none.
func (r *run) pamFile(name string) string {
	if path.IsAbs(name) {
		return r.value(name)
	}
	for _, dir := range pamDirectories {
		if file := path.Join(dir, name); r.exists(file) {
			return r.value(file)
		}
	}
	return ""
}

// admitsByPassword reports whether somebody may log in to an account with a password.
func (d *sshDaemon) admitsByPassword(a access.Account) bool {
	const firstReserved = 60000
	if a.UID == 0 {
		return strings.EqualFold(d.settings["permitrootlogin"], "yes")
	}
	isPerson := a.UID >= firstPerson && a.UID < firstReserved // An account for SFTP or for tunnels needs no shell.
	hasShell := !cannotLogIn(a) && !slices.Contains([]string{"halt", "shutdown", "sync"}, path.Base(a.Shell))
	return isPerson || hasShell
}

// hasUsableKey reports whether an account has a key without restrictions, in a file that sshd accepts.
func (r *run) hasUsableKey(d *sshDaemon, a access.Account) bool {
	file := path.Join("/", a.Home, authorizedKeys)
	p, err := access.Resolve(r.Host, file)
	if err != nil || !p.Target.Allows(a, access.Read) {
		return false
	}
	for _, e := range p.Entries {
		// StrictModes refuses a file that another account could change.
		foreign := e.UID != 0 && e.UID != a.UID
		writable := e.Target == "" && e.Mode&0o022 != 0
		if foreign || writable {
			return false
		}
	}
	if r.exists(path.Join("/", a.Home, ".ecryptfs")) { // Only a login with the password makes the file readable.
		return false
	}
	for line := range strings.Lines(r.value(file)) {
		// A line that begins with options, such as from= or command=, may not let its owner work.
		words := strings.Fields(line)
		if len(words) > 1 && d.acceptsKeyType(words[0]) && isWholeKey(words[0], words[1]) {
			return true
		}
	}
	return false
}

// isWholeKey reports whether a text is a public key of a type. A key that was wrapped when it was pasted is not.
func isWholeKey(keyType, text string) bool {
	encoded, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return false
	}
	key, err := ssh.ParsePublicKey(encoded)
	return err == nil && key.Type() == keyType
}

// keyTypes are the types of keys that OpenSSH accepts by default.
var keyTypes = strings.Fields(`
	ssh-ed25519 ssh-rsa ecdsa-sha2-nistp256 ecdsa-sha2-nistp384 ecdsa-sha2-nistp521
	sk-ssh-ed25519@openssh.com sk-ecdsa-sha2-nistp256@openssh.com`)

// acceptsKeyType reports whether the daemon is sure to accept every key of a type.
func (d *sshDaemon) acceptsKeyType(name string) bool {
	if !slices.Contains(keyTypes, name) || name == "ssh-rsa" && d.settings["requiredrsasize"] != "" {
		return false
	}
	accepted := cmp.Or(d.settings["pubkeyacceptedalgorithms"], d.settings["pubkeyacceptedkeytypes"])
	switch {
	case accepted == "", strings.HasPrefix(accepted, "+"), strings.HasPrefix(accepted, "^"): // They add to the default.
		return true
	case strings.HasPrefix(accepted, "-"):
		return false
	}
	return slices.Contains(strings.Split(accepted, ","), name)
}
