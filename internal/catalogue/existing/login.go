package existing

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

// loginDaemons are the programs through which somebody logs in from another machine.
var loginDaemons = []string{
	"sshd", "sshd-session", "dropbear", "tinysshd", "telnetd", "in.telnetd", "in.rlogind", "in.rshd", "teleport", "cockpit-ws", "xrdp",
}

// loginSockets are the units with which systemd starts such a program for a connection.
var loginSockets = []string{
	"ssh.socket", "sshd.socket", "dropbear.socket", "tinysshd.socket", "telnet.socket", "rlogin.socket", "rsh.socket", "cockpit.socket",
}

// remoteLogins lists the daemons that run and the sockets that listen. With an error there may be more.
func (r *run) remoteLogins() (found []string, err error) {
	processes, err := r.Processes()
	if err != nil {
		return nil, err
	}
	for _, p := range processes {
		if slices.Contains(loginDaemons, p.Name) && !slices.Contains(found, p.Name) {
			found = append(found, p.Name)
		}
	}
	if r.hasSystemd() {
		_, err = r.Units(r.ctx) // If systemd answers this, a socket that is not active does not listen.
		for _, socket := range loginSockets {
			if r.active(socket) {
				found = append(found, socket)
			}
		}
	}
	if name := r.runningProgram("inetd", "xinetd", "inetutils-inetd"); name != "" {
		err = fmt.Errorf("%s runs, and may start a daemon for each connection", name)
	}
	return found, err
}

var noRemoteLogin = check{
	id: "remote-login-absent",
	verify: func(r *run) {
		const source, want = "SSH", "no daemon"
		found, err := r.remoteLogins()
		if len(found) == 0 && err != nil {
			r.unknown(source, want, err)
			return
		}
		how := "stop " + list(found, "") + ", also at boot"
		if units := strings.TrimSpace(r.service("ssh.service", "sshd.service") + " " + r.service("ssh.socket", "sshd.socket")); units != "" &&
			!slices.ContainsFunc(found, isNotOpenSSH) {
			how = "systemctl disable --now " + units
		}
		r.hold(len(found) == 0, source, want, list(found, want),
			"# when nobody needs a shell for logs, metrics and upgrades, and there is a console: "+how)
	},
}

func isNotOpenSSH(login string) bool { return !strings.HasPrefix(login, "ssh") }

var loginsHardened = check{
	id: "ssh-hardened",
	verify: func(r *run) {
		found, err := r.remoteLogins()
		if err != nil {
			r.unknown("SSH", "no daemon with unknown settings", err)
		}
		daemons := r.sshDaemons()
		for _, d := range daemons {
			r.onlyKeys(d)
		}
		for _, name := range found {
			switch {
			case name == "dropbear":
				r.dropbearOnlyKeys()
			case isNotOpenSSH(name) || len(daemons) == 0:
				r.unknown(name, "only public keys, and not for root", errors.New("hostcheck cannot read its settings"))
			}
		}
		if len(r.out) == 0 {
			r.notApplicable("SSH", "no daemon")
		}
	},
}

// sshSettings decide who gets in, and all should be "no". fallback is the default of OpenSSH.
var sshSettings = []struct{ name, fallback string }{
	{"PermitRootLogin", "prohibit-password"},
	{"PasswordAuthentication", "yes"},
	{"KbdInteractiveAuthentication", "yes"},
	{"PermitEmptyPasswords", "no"},
}

// onlyKeys checks the settings of one daemon of OpenSSH.
func (r *run) onlyKeys(d *sshDaemon) {
	if d.err != nil {
		r.unknown(d.file, "readable", d.err)
		return
	}
	keysFirst := keysRequired(d.settings["authenticationmethods"]) && !slices.ContainsFunc(d.matches, func(m [2]string) bool {
		return m[0] == "authenticationmethods" && !keysRequired(m[1])
	})
	for _, s := range sshSettings {
		name, source := strings.ToLower(s.name), path.Base(d.file)+" "+s.name
		got := cmp.Or(d.settings[name], s.fallback)
		exception := slices.IndexFunc(d.matches, func(m [2]string) bool { return m[0] == name && !strings.EqualFold(m[1], "no") })
		switch off := strings.EqualFold(got, "no"); {
		case off && exception < 0:
			r.pass(source, "no", got)
		case s.name != "PermitRootLogin" && keysFirst:
			r.pass(source, "no", got+", after a key")
		case s.name == "KbdInteractiveAuthentication" && !strings.EqualFold(d.settings["usepam"], "yes"):
			r.pass(source, "no", got+", which does nothing without UsePAM")
		case off:
			r.fail(source, "no", d.matches[exception][1]+" in a Match block", d.removeExceptions(s.name))
		default:
			r.fail(source, "no", got, r.disable(d, s.name)...)
		}
	}
	if file := r.staleFile(d); file != "" {
		r.unknown(file, "in effect", errors.New("it has changed since sshd read it: reload sshd"))
	}
}

// keysRequired reports whether each list of AuthenticationMethods contains a key, so that a password is not enough.
func keysRequired(methods string) bool {
	lists := strings.Fields(methods)
	return len(lists) > 0 && !slices.ContainsFunc(lists, func(list string) bool {
		return !slices.Contains(strings.Split(list, ","), "publickey")
	})
}

// dropbearOnlyKeys checks Dropbear, whose settings are flags: -s disables passwords, and -w logins as root.
func (r *run) dropbearOnlyKeys() {
	const want = "the flags -s and -w"
	processes, _ := r.Processes()
	for _, summary := range processes {
		if summary.Name != "dropbear" {
			continue
		}
		source := fmt.Sprintf("dropbear (process %d)", summary.PID)
		p, err := r.Process(summary.PID)
		if err != nil {
			r.unknown(source, want, err)
			continue
		}
		flags := ""
		for _, a := range p.Arguments {
			flags += dropbearSwitches().FindString(a)
		}
		r.hold(strings.Contains(flags, "s") && strings.Contains(flags, "w"), source, want, cmp.Or(flags, "neither"),
			"# when everybody logs in with a key, and not as root, start dropbear with -s -w")
	}
}

// dropbearSwitches matches the flags at the beginning of an argument that take no value.
var dropbearSwitches = lazy.Regexp(`^-[BEFRaegijkmstwz]+`)
