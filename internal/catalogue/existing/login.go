package existing

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

const sshdConfig = "/etc/ssh/sshd_config"

// sshRuns reports whether somebody can log in by SSH: a daemon runs, or systemd starts one for each connection.
func (r *run) sshRuns() (bool, error) {
	processes, err := r.Processes()
	if err != nil {
		return false, err
	}
	for _, p := range processes {
		if p.Name == "sshd" || p.Name == "dropbear" {
			return true, nil
		}
	}
	return r.active("ssh.socket") || r.active("sshd.socket"), nil
}

var noRemoteLogin = check{
	id: "remote-login-absent",
	verify: func(r *run) {
		runs, err := r.sshRuns()
		if err != nil {
			r.unknown("/proc", "no SSH daemon", err)
			return
		}
		units := strings.TrimSpace(r.service("ssh.service", "sshd.service") + " " + r.service("ssh.socket", "sshd.socket"))
		r.hold(!runs, "SSH", "no daemon", map[bool]string{true: "a daemon runs", false: "no daemon"}[runs],
			"# when nobody needs a shell for logs, metrics and upgrades, and there is a console: systemctl disable --now "+units)
	},
}

// sshSettings decide who gets in, with the values that are good and the default of OpenSSH.
var sshSettings = []struct{ name, fallback, want string }{
	{"PermitRootLogin", "prohibit-password", "no"},
	{"PasswordAuthentication", "yes", "no"},
	{"KbdInteractiveAuthentication", "yes", "no"},
	{"PermitEmptyPasswords", "no", "no"},
}

var loginsHardened = check{
	id: "ssh-hardened",
	verify: func(r *run) {
		runs, err := r.sshRuns()
		if err != nil {
			r.unknown("/proc", "no SSH daemon", err)
			return
		}
		if !runs {
			r.notApplicable("SSH", "no daemon")
			return
		}
		set, err := r.sshd(sshdConfig, 0)
		if err != nil {
			r.unknown(sshdConfig, "readable", err)
			return
		}
		safe, reload := r.hasKeys(), ""
		// Where systemd listens, the daemon starts with the next connection, and its own check needs a directory that only the service has.
		if unit := r.service("ssh.service", "sshd.service"); r.active(unit) {
			reload = " && sshd -t && systemctl try-reload-or-restart " + unit
		}
		for _, s := range sshSettings {
			name := strings.ToLower(s.name)
			got, is := set[name]
			if !is {
				got = s.fallback
			}
			ok := strings.EqualFold(got, s.want)
			if !ok && s.name != "PermitRootLogin" && keysRequired(set["authenticationmethods"]) {
				ok, got = true, got+", after a key"
			}
			// The first value of a setting counts.
			change := fmt.Sprintf("sed -i '1i %s %s' %s", s.name, s.want, sshdConfig) + reload
			fix := []string{change}
			switch exception := set["match "+name]; {
			case ok && exception != "":
				ok, got, fix = false, exception+" in a Match block", []string{"# remove " + s.name + " from the Match blocks"}
			case s.name == "PermitRootLogin":
				fix = []string{"# when another account can log in with a key and use sudo: " + change}
			case !safe:
				fix = []string{"# when your key is in ~/.ssh/authorized_keys: " + change}
			}
			r.hold(ok, "sshd_config "+s.name, s.want, got, fix...)
		}
	},
}

// keysRequired reports whether each list of AuthenticationMethods contains a key, so that a password alone is not enough.
func keysRequired(methods string) bool {
	lists := strings.Fields(methods)
	return len(lists) > 0 && !slices.ContainsFunc(lists, func(list string) bool { return !strings.Contains(list, "publickey") })
}

// hasKeys reports whether an account can log in with a key.
func (r *run) hasKeys() bool {
	return slices.ContainsFunc(r.homes(), func(home string) bool {
		info, err := r.Stat(home + "/.ssh/authorized_keys")
		return err == nil && info.Size > 0
	})
}

// sshd reads sshd_config, with names in lower case. The first value of a setting counts, but each Port does. Of Match blocks, which are for some connections,
// it returns what is weaker than it should be, as "match NAME".
func (r *run) sshd(file string, depth int) (map[string]string, error) {
	text, err := r.ReadFile(file)
	if err != nil {
		return nil, err
	}
	set := map[string]string{}
	conditional := false
	add := func(name, value string) {
		if conditional {
			name = "match " + strings.TrimPrefix(name, "match ")
			if !slices.ContainsFunc(sshSettings, func(s struct{ name, fallback, want string }) bool {
				return name == "match "+strings.ToLower(s.name) && !strings.EqualFold(value, s.want)
			}) {
				return
			}
		}
		if before, is := set[name]; !is {
			set[name] = value
		} else if name == "port" {
			set[name] = before + " " + value
		}
	}
	for line := range strings.Lines(string(text)) {
		f := strings.FieldsFunc(line, func(c rune) bool { return strings.ContainsRune(" \t=\r\n", c) })
		if len(f) < 2 || strings.HasPrefix(f[0], "#") {
			continue
		}
		name, value := strings.ToLower(f[0]), strings.ReplaceAll(strings.Join(f[1:], " "), `"`, "")
		switch name {
		case "match":
			conditional = !strings.EqualFold(value, "all") // until the next one, or the end of the file
		case "include":
			for _, pattern := range f[1:] {
				for _, included := range r.glob(path.Dir(sshdConfig), pattern) {
					if depth > 8 {
						return nil, fmt.Errorf("%s includes itself", file)
					}
					more, err := r.sshd(included, depth+1)
					if err != nil {
						return nil, err
					}
					for name, value := range more {
						add(name, value)
					}
				}
			}
		case "challengeresponseauthentication": // of older releases
			add("kbdinteractiveauthentication", value)
		default:
			add(name, value)
		}
	}
	return set, nil
}

// glob lists the files of an Include.
func (r *run) glob(dir, pattern string) []string {
	if !path.IsAbs(pattern) {
		pattern = path.Join(dir, pattern)
	}
	names, _ := r.ReadDir(path.Dir(pattern)) // a pattern without files includes none
	var out []string
	for _, n := range names {
		if ok, _ := path.Match(path.Base(pattern), n); ok {
			out = append(out, path.Join(path.Dir(pattern), n))
		}
	}
	return out
}
