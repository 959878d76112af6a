package systemd_test

import (
	"io/fs"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/systemd"
)

// Go's runtime wakes a thread every 20 µs for as long as system calls take longer than that. On a slow processor they
// all do, and the wakings then cost several times as much as hostcheck's work. The slack lets the kernel postpone them.
func TestUnitsOfHostcheckLetItsTimersBeLate(t *testing.T) {
	runsHostcheck := regexp.MustCompile(`(?m)^Exec\w+=-?/usr/bin/hostcheck\b`)
	found := 0
	err := fs.WalkDir(systemd.Files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || !runsHostcheck.Match(must.Get(fs.ReadFile(systemd.Files, name))) {
			return err
		}
		if unit, isDropIn := strings.CutSuffix(path.Dir(name), ".service.d"); isDropIn {
			name = unitFile(path.Base(unit) + ".service")
		}
		found++
		want := "5ms"
		if path.Base(name) == "hostcheck-syslog.service" {
			want = "2ms" // The server waits while that service's socket is full.
		}
		if slack := setting(t, name, "TimerSlackNSec"); slack != want {
			t.Errorf("%s allows a slack of %s", name, slack)
		}
		return nil
	})
	if err != nil || found == 0 {
		t.Errorf("found %d units: %v", found, err)
	}
}

// unitFile finds a unit, which may belong to some images only.
func unitFile(unit string) string {
	for _, folder := range []string{"sealed/*/", "sealed/"} {
		if found := must.Get(fs.Glob(systemd.Files, folder+"usr/lib/systemd/system/"+unit)); len(found) > 0 {
			return found[0]
		}
	}
	return "usr/lib/systemd/system/" + unit
}
