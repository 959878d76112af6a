package unmanaged_test

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

// completed fills in what a recording lacks because it is older than a check. The machine had no ACLs, its other
// directories were root's, and the other files that the checks now look for did not exist.
type completed struct{ host.Host }

func (h completed) Metadata(file string) (host.Metadata, error) {
	m, err := h.Host.Metadata(file)
	if errors.Is(err, host.ErrNotRecorded) {
		err = nil
	}
	return m, err
}

func (h completed) Lstat(file string) (host.FileInfo, error) {
	info, err := h.Host.Lstat(file)
	if errors.Is(err, host.ErrNotRecorded) {
		info, err = h.Host.Stat(file)
	}
	if errors.Is(err, host.ErrNotRecorded) {
		return host.FileInfo{Mode: fs.ModeDir | 0o755}, nil
	}
	return info, err
}

func (h completed) ReadFile(file string) ([]byte, error) {
	content, err := h.Host.ReadFile(file)
	if errors.Is(err, host.ErrNotRecorded) {
		err = fs.ErrNotExist
	}
	return content, err
}

func (h completed) ReadDir(dir string) ([]string, error) {
	names, err := h.Host.ReadDir(dir)
	if errors.Is(err, host.ErrNotRecorded) {
		err = nil
	}
	return names, err
}

// keyless completes a recording that is older than the search for keys, and than netlink. The tests store no keys on their
// machines, which all have the same port.
type keyless struct{ host.Host }

func (h keyless) ServerKeys(ctx context.Context, scope keysearch.Scope) (keysearch.Result, error) {
	found, err := h.Host.ServerKeys(ctx, scope)
	if errors.Is(err, host.ErrNotRecorded) {
		err = nil
	}
	return found, err
}

func (keyless) Links() ([]netconf.Link, error) {
	port := link("enp0s1", "10.0.2.65/24", "fe80::5054:ff:fe00:241/64")
	port.Routes = append(port.Routes, netconf.LinkRoute{To: netip.MustParsePrefix("0.0.0.0/0")})
	return []netconf.Link{port}, nil
}

// TestRecorded replays real machines with real servers. The tests of internal/testkit/stockdebian set them up. A check that
// reads something new finds no answer in the recordings: then those tests, with the build tag record and the flag
// -record, make them again.
func TestRecorded(t *testing.T) {
	guide, err := hardening.Guide()
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]map[control.Outcome]string{
		"bookworm": {control.Fail: "B2 B3 B4 B7 B11 B13 B15 E1 E4 E8 E12", control.Pending: "B8 B9 B10"},
		"openbao":  {control.Fail: "B2 B3 B7 B11 B15 E1 E4 E8", control.Pending: "B8 B9 B10"},
		// Its data directory is a bind mount of the root partition, and its Vault ignores the setting of E12.
		"hardened": {control.Fail: "B11 B13 E8 E12", control.Pending: "B8 B9 B10"},
		"podman":   {control.Fail: "B2 B6 B7 B11 B13 B15 E1 E2 E8 E12", control.Pending: "B8 B9 B10"},
	} {
		t.Run(name, func(t *testing.T) {
			recording, err := os.ReadFile("testdata/" + name + ".json")
			if err != nil {
				t.Fatal(err)
			}
			var h host.Host
			h, err = capture.ReplayBytes(recording)
			if err != nil {
				t.Fatal(err)
			}
			h = keyless{h}
			if name == "openbao" {
				h = completed{h}
			}
			got := map[control.Outcome]string{}
			for _, g := range report.New(check.Run(t.Context(), unmanaged.Baseline(guide), "", h, control.StageRun, check.Options{}), "").Guide {
				if g.Outcome != control.Pass && g.Outcome != control.NotApplicable {
					got[g.Outcome] = strings.TrimSpace(got[g.Outcome] + " " + g.Item)
				}
			}
			if !maps.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
				for id, c := range controls(t) {
					if all := verify(t, c, h); control.Worst(all) == control.Unknown {
						t.Logf("%s: %s", id, text(all))
					}
				}
			}
		})
	}
}
