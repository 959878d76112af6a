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
			name = "usr/lib/systemd/system/" + path.Base(unit) + ".service"
		}
		found++
		if slack := setting(t, name, "TimerSlackNSec"); slack != "5ms" {
			t.Errorf("%s allows a slack of %s", name, slack)
		}
		return nil
	})
	if err != nil || found == 0 {
		t.Errorf("found %d units: %v", found, err)
	}
}
