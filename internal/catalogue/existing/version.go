package existing

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/vault/release"
)

var supported = check{
	id: "server-supported",
	verify: func(r *run) {
		r.running(func(s *Server) {
			source, want := s.String()+", version", "a release line with fixes"
			version, today, err := r.version(s)
			if err != nil {
				r.unknown(source, want, err)
				return
			}
			ok, known, why := release.Supported(s.Product.ID, version, today)
			if !known {
				r.unknown(source, want, fmt.Errorf("%s: %s", version, why))
				return
			}
			r.hold(ok, source, want, version+": "+why, "# upgrade step by step, as the release notes say, standby nodes first")
		})
	},
}

// version returns a server's version, and the day. A listener that requires client certificates does not tell it, but Debian's list of packages may.
func (r *run) version(s *Server) (version, today string, err error) {
	if s.Config != nil && s.Config.Settings != nil {
		for _, address := range serverconfig.Addresses(s.Config.Settings) {
			seen, err := r.TLSListener(r.ctx, address, "")
			if err != nil {
				continue
			}
			if today = seen.Checked.Format("2006-01-02"); seen.Health.Version != "" {
				return seen.Health.Version, today, nil
			}
		}
	}
	packages, _ := r.ReadFile("/var/lib/dpkg/status")
	for entry := range strings.SplitSeq(string(packages), "\n\n") {
		if _, rest, ok := strings.Cut(entry, "\nVersion: "); ok && strings.HasPrefix(entry, "Package: "+s.Product.ID+"\n") && s.Binary == s.Product.Binary {
			version, _, _ = strings.Cut(rest, "\n")
			return version, today, nil
		}
	}
	return "", "", fmt.Errorf("the server does not tell it: compare %s version with the vendor's releases", s.Binary)
}

var clockSynchronised = check{
	id: "clock-synchronised",
	verify: func(r *run) {
		r.resource(&resource.Clock{MaxErrorMS: "1000"}, control.StageBoot, r.synchronise()...)
	},
}

// synchronise starts the time service that the host has, or installs one.
func (r *run) synchronise() []string {
	unit := r.service("chrony.service", "chronyd.service", "ntpsec.service", "ntpd.service", "systemd-timesyncd.service")
	if unit == "" {
		install := r.install("chrony")
		if strings.HasPrefix(install, "apt-get") { // which starts it
			return []string{install}
		}
		return []string{install, "systemctl enable --now chronyd"}
	}
	if r.active(unit) {
		return []string{"# " + unit + " runs: check that it reaches its time servers"}
	}
	return []string{"systemctl enable --now " + unit}
}
