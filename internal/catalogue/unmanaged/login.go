package unmanaged

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

var noRemoteLogin = check{
	id: "ssh-absent",
	verify: func(r *run) {
		const source, want = "SSH", "no daemon"
		logins, err := r.remoteLogins()
		var open []string
		onlyOpenSSH := true
		for _, l := range logins {
			if l.doubt != "" {
				r.unknown(l.name, "no remote shell", errors.New(l.doubt))
				continue
			}
			open = append(open, l.name)
			onlyOpenSSH = onlyOpenSSH && l.way == openSSH
		}
		switch {
		case len(open) > 0:
			how := "stop " + list(open, "") + ", also at boot"
			if units := r.sshUnits(); onlyOpenSSH && len(units) > 0 {
				how = "systemctl disable --now " + quote(units...)
			}
			r.fail(source, want, list(open, ""), "# when nobody needs a shell for logs, metrics and upgrades, and there is a console: "+how)
		case err != nil:
			r.unknown(source, want, err)
		case len(logins) == 0:
			r.pass(source, want, want)
		}
	},
}

// sshUnits lists the units that start OpenSSH.
func (r *run) sshUnits() []string {
	units := strings.Fields(r.service("ssh.service", "sshd.service") + " " + r.service("ssh.socket", "sshd.socket"))
	for _, socket := range r.sshSockets() {
		units = appendNew(units, socket.name)
	}
	return units
}

var loginsHardened = check{
	id: "ssh-hardened",
	verify: func(r *run) {
		logins, err := r.remoteLogins()
		if err != nil {
			r.unknown("SSH", "no daemon with unknown settings", err)
		}
		daemons := r.sshDaemons()
		for _, d := range daemons {
			r.onlyKeys(d)
		}
		for _, l := range logins {
			switch {
			case l.name == "dropbear":
				r.dropbearOnlyKeys()
			case l.way == openSSH && len(daemons) > 0:
			case l.way.policy != "":
				r.notApplicable(l.name, l.way.policy+" decides who logs in")
			default:
				r.unknown(l.name, "only public keys, and not for root", errors.New("hostcheck cannot read its settings"))
			}
		}
		if len(r.out) == 0 {
			r.moot("SSH", "no daemon")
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
