package unmanaged

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// stoppedUnits lists the servers of units that do not run.
func stoppedUnits(ctx context.Context, h host.Host) []*Server {
	names := []string{"vault.service", "openbao.service"}
	add := func(name string) {
		if strings.HasSuffix(name, ".service") && !strings.HasSuffix(name, "@.service") && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	units, _ := h.Units(ctx)
	for _, u := range units {
		if mentionsServer(u.Name) || u.ActiveState == "failed" {
			add(u.Name)
		}
	}
	const own = "/etc/systemd/system/" // systemd forgets a unit that is neither enabled nor running.
	files, _ := h.ReadDir(own)
	for _, name := range files {
		if info, err := h.Lstat(own + name); mentionsServer(name) ||
			err == nil && info.Mode.IsRegular() && mentionsServer(launchReader{Host: h}.text(own+name)) {
			add(name)
		}
	}
	var out []*Server
	for _, name := range names {
		u, err := h.Unit(ctx, name)
		if err != nil || u.LoadState != "loaded" || u.ActiveState == "active" {
			continue
		}
		if found, ok := launchOf(h, u); ok && !slices.ContainsFunc(out, func(s *Server) bool { return s.Unit == u.Name }) {
			s := fromArguments(found.arguments, "")
			s.Unit, s.dir = u.Name, strings.TrimLeft(u.Properties["WorkingDirectory"], "!-") // Both mean "may be missing".
			if s.scripts = found.files; s.dir == "~" {
				s.dir = homeOf(h, cmp.Or(u.Properties["User"], "root"))
			}
			s.read(h)
			out = append(out, s)
		}
	}
	return out
}

// homeOf returns the home directory of an account, or "~" if it is not known.
func homeOf(h host.Host, name string) string {
	if accounts, err := access.ReadAccounts(h); err == nil {
		if a, ok := accounts.ByName(name); ok {
			return a.Home
		}
	}
	return "~"
}

func mentionsServer(text string) bool {
	text = strings.ToLower(text)
	return strings.Contains(text, "vault") || strings.Contains(text, "bao")
}

// supervisorFiles are the places in which other supervisors than systemd keep one file or directory for each program.
var supervisorFiles = []struct{ supervisor, dir, file string }{
	{"supervisord", "/etc/supervisor/conf.d", ""},
	{"supervisord", "/etc/supervisord.d", ""},
	{"runit", "/etc/sv", "run"},
	{"runit", "/etc/service", "run"},
	{"s6", "/etc/services.d", "run"},
	{"an init script", "/etc/init.d", ""},
	{"monit", "/var/vcap/jobs", "bin/vault_ctl"}, // BOSH
}

// supervised lists the servers that other supervisors than systemd are configured to start.
func supervised(h host.Host) []*Server {
	var out []*Server
	for _, place := range supervisorFiles {
		names, _ := h.ReadDir(place.dir)
		for _, name := range names {
			if place.dir == "/etc/init.d" && !mentionsServer(name) {
				continue
			}
			file := path.Join(place.dir, name, place.file)
			l := newLaunchReader(h)
			text := l.text(file)
			if first, _, _ := strings.Cut(text, "\n"); strings.HasSuffix(first, "openrc-run") { // which does this around it
				text = ". " + quote("/etc/conf.d/"+name) + "\n" + text + "\n$command $command_args\n"
			}
			if found, ok := l.inText(text, 1); ok {
				s := fromArguments(found.arguments, "")
				s.Supervisor, s.scripts = place.supervisor, append(found.files, file)
				out = append(out, s)
			}
		}
	}
	return out
}
