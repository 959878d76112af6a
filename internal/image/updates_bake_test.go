//go:build bake

package image

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/lock"
)

// TestUpdatesOfAMirror asks mirrors of several layouts with apt.
func TestUpdatesOfAMirror(t *testing.T) {
	box, err := openSandbox(t.TempDir(), resolveRoom, slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := box.close(); err != nil {
			t.Error(err)
		}
	})
	const release = "Suite: x\nDate: Sat, 12 Sep 2026 07:55:41 UTC\n"
	for name, c := range map[string]struct {
		mirror, security string
		files            []string // that the server has
		other            func(w http.ResponseWriter)
		want             []string // path and suite
		wrong            string
	}{
		"Debian's": {
			mirror: "/debian", files: []string{"/debian/dists/trixie-updates/InRelease", "/debian-security/dists/trixie-security/InRelease"},
			want: []string{"/debian trixie-updates", "/debian-security trixie-security"},
		},
		"in one archive": {mirror: "/merged", files: []string{"/merged/dists/trixie-security/Release"}, want: []string{"/merged trixie-security"}},
		"apt-mirror": {
			mirror: "/deb.debian.org/debian", files: []string{"/security.debian.org/debian-security/dists/trixie-security/InRelease"},
			want: []string{"/security.debian.org/debian-security trixie-security"},
		},
		"only the suite": {mirror: "/debian"},
		"stated": {
			mirror: "/debian", security: NoSecurityMirror, files: []string{"/debian-security/dists/trixie-security/InRelease", "/debian/dists/trixie-updates/InRelease"},
			want: []string{"/debian trixie-updates"},
		},
		"a page for everything": {mirror: "/debian", other: func(w http.ResponseWriter) { io.WriteString(w, "<!doctype html>") }},
		"out of order":          {mirror: "/debian", other: func(w http.ResponseWriter) { w.WriteHeader(http.StatusServiceUnavailable) }, wrong: "cannot look for security updates"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case slices.Contains(c.files, r.URL.Path):
					io.WriteString(w, release)
				case c.other != nil:
					c.other(w)
				default:
					http.NotFound(w, r)
				}
			}))
			defer server.Close()
			s := smallSpec(t)
			s.Mirror, s.SecurityMirror = server.URL+c.mirror, c.security
			a, err := openApt(box, s)
			if err != nil {
				t.Fatal(err)
			}
			found, err := a.updates(t.Context(), s)
			if closed := a.close(); closed != nil {
				t.Error(closed)
			}
			if c.wrong == "" && c.security == "" {
				// A lock that was made from Debian's own archives is for this mirror too.
				roots, err := (&Assembly{spec: s, box: box}).archiveRoots(t.Context(), []lock.Package{{Archive: securityArchive}})
				i := slices.IndexFunc(found, func(f archive) bool { return f.name == securityArchive })
				if err != nil || i >= 0 && roots[securityArchive] != found[i].root || i < 0 && roots[securityArchive] != "" {
					t.Errorf("packages of a lock come from %v, %v", roots, err)
				}
			}
			if (err != nil) != (c.wrong != "") || err != nil && !strings.Contains(hints.Render(err), c.wrong) {
				t.Errorf("%v, want %q", err, c.wrong)
			}
			var got []string
			for _, f := range found {
				got = append(got, strings.TrimPrefix(f.root, server.URL)+" "+f.suites[0])
			}
			if d := cmp.Diff(c.want, got); d != "" {
				t.Error(d)
			}
		})
	}
}
