package rack

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/platform/preflight"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (s *site) check(rec *preflight.Recording) *preflight.Report {
	report, err := Check(s.t.Context(), rec, nil, func() (Candidate, error) { return Candidate{Rack: s.Rack}, nil })
	must.NoError(s.t, err)
	return report
}

func wantTroubles(t *testing.T, report *preflight.Report, want ...string) {
	t.Helper()
	var got []string
	for _, f := range report.Findings {
		if f.Outcome == preflight.Pass {
			continue
		}
		got = append(got, fmt.Sprint(f.Subject, ": ", f.Check, " ", f.Outcome))
		if f.Remedy == "" {
			t.Errorf("no remedy: %+v", f)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q in %+v", got, want, report.Findings)
	}
}

func TestCheckOfEachVendorChangesNothingAndIsReplayedWithoutSecrets(t *testing.T) {
	t.Parallel()
	var options []bmctest.Options
	for _, p := range bmc.Personalities {
		options = append(options, bmctest.Options{Personality: p})
	}
	s := newSite(t, len(options), options...)
	block, _ := pem.Decode(s.ca.PEM)
	put(t, filepath.Join(s.dir, "image", "secure-boot", "db.cer"), block.Bytes)
	rec := preflight.Record("check")
	report := s.check(rec)
	wantTroubles(t, report, "machine m2: Secure Boot unknown") // An iLO does not show its keys.

	path := filepath.Join(t.TempDir(), "answers.json")
	must.NoError(t, rec.Save(path, report))
	saved, err := os.ReadFile(path)
	must.NoError(t, err)
	for _, b := range s.machines {
		b.wantBoots()
		if b.Sessions() != 0 || b.Machine.Medium() != "" || strings.Contains(string(saved), b.Password) {
			t.Errorf("%s has a session or a medium, or its password was saved", b.name)
		}
		b.Close()
	}
	if _, err := os.Stat(filepath.Join(s.dir, "rack.state")); err == nil {
		t.Error("something was recorded")
	}
	rec, err = preflight.Replay(path, "check")
	must.NoError(t, err)
	replayed, err := Check(t.Context(), rec, nil, nil)
	must.NoError(t, err)
	if !slices.Equal(replayed.Findings, report.Findings) {
		t.Errorf("the replay found\n%+v\ninstead of\n%+v", replayed.Findings, report.Findings)
	}
}

func TestCheckNamesEachObstacleWithARemedy(t *testing.T) {
	t.Parallel()
	s := newSite(t, 4, bmctest.Options{Without: []bmc.Feature{bmc.HTTPBoot, bmc.VirtualMedia}})
	put(t, filepath.Join(s.dir, "m2", "password"), []byte("not the password"))
	s.Inventory.Machines[2].MAC = "52:54:00:00:09:09"
	enforcing, err := redfish.Connect(t.Context(), s.machines[3].Config)
	must.NoError(t, err)
	defer enforcing.Close()
	block, _ := pem.Decode(s.ca.PEM)
	certificate, err := x509.ParseCertificate(block.Bytes)
	must.NoError(t, err)
	_, err = enforcing.Enrol(t.Context(), certificate)
	must.NoError(t, err)
	taken, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", s.httpPort))
	must.NoError(t, err)
	defer taken.Close()
	wantTroubles(t, s.check(nil), "this computer: ports fails", "machine m1: boot fails", "machine m2: login fails",
		"machine m3: identity unknown", "machine m4: Secure Boot fails")
}

// replay checks the site, and replays the saved file after replacing pairs of texts in it.
func (s *site) replay(damage ...string) (live, replayed *preflight.Report) {
	rec := preflight.Record("check")
	live = s.check(rec)
	path := filepath.Join(s.dir, "answers.json")
	must.NoError(s.t, rec.Save(path, live))
	saved, err := os.ReadFile(path)
	must.NoError(s.t, err)
	put(s.t, path, []byte(strings.NewReplacer(damage...).Replace(string(saved))))
	rec, err = preflight.Replay(path, "check")
	must.NoError(s.t, err)
	return live, s.check(rec)
}

func TestAnUntrustedCertificateIsReplayedAsSuch(t *testing.T) {
	s := newSite(t, 1)
	s.Inventory.Machines[0].BMC.Fingerprint = strings.Repeat("ab", 32)
	live, replayed := s.replay()
	if !slices.Equal(replayed.Findings, live.Findings) {
		t.Errorf("the replay found\n%+v\ninstead of\n%+v", replayed.Findings, live.Findings)
	}
}

func TestAReplayWithAnUnknownBootMethodFails(t *testing.T) {
	_, replayed := newSite(t, 1).replay(`"Boot": ""`, `"Boot": "floppy"`)
	wantTroubles(t, replayed, "machine m1: boot fails")
}
