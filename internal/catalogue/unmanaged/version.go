package unmanaged

import (
	"fmt"
	"strings"
	"time"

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

// version returns a running server's version and the day. A listener may hide the version or require a client
// certificate, but Debian's list of packages tells it too, as long as the server runs the package's program.
func (r *run) version(s *Server) (version, today string, err error) {
	for _, l := range s.openListeners(r.ctx, r.Host).all {
		if l.err != nil {
			continue
		}
		if today = l.seen.Checked.Format(time.DateOnly); l.seen.Health.Version != "" {
			return l.seen.Health.Version, today, nil
		}
	}
	if exe, err := r.Executable(s.PID); err == nil && exe.OnDisk && exe.Path == s.Product.Binary && s.Container == "" {
		packages, _ := r.ReadFile("/var/lib/dpkg/status")
		for entry := range strings.SplitSeq(string(packages), "\n\n") {
			name, _, _ := strings.Cut(entry, "\n")
			_, rest, ok := strings.Cut(entry, "\nVersion: ")
			ours := name == "Package: "+s.Product.ID || name == "Package: "+s.Product.ID+"-enterprise"
			if ok && ours && strings.Contains(entry, " ok installed\n") {
				version, _, _ = strings.Cut(rest, "\n")
				return version, today, nil
			}
		}
	}
	return "", "", fmt.Errorf("the server does not tell it: compare %s version with the vendor's releases", s.Binary)
}
