package systemd_test

import (
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/systemd"
)

// systemd 252 of Debian 12 builds a private /dev in /tmp, which is read-only until local-fs.target. A unit that starts
// earlier fails with 226/NAMESPACE, and so does one with a private /tmp.
func TestEarlyUnitsDoNotNeedAWritableTmp(t *testing.T) {
	early, needsTmp := regexp.MustCompile(`(?m)^DefaultDependencies=no`), regexp.MustCompile(`(?m)^Private(Devices|Tmp)=yes`)
	waits := regexp.MustCompile(`(?m)^After=.*\blocal-fs\.target`)
	found := 0
	err := fs.WalkDir(systemd.Files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := fs.ReadFile(systemd.Files, name)
		if early.Match(content) {
			found++
			if setting := needsTmp.Find(content); setting != nil && !waits.Match(content) {
				t.Errorf("%s has %s, but starts before /tmp is mounted", name, setting)
			}
		}
		return err
	})
	if err != nil || found == 0 {
		t.Errorf("found %d early units: %v", found, err)
	}
}

// setting returns the first value of a key in a file of this package.
func setting(t *testing.T, file, key string) string {
	t.Helper()
	content, err := fs.ReadFile(systemd.Files, file)
	must.NoError(t, err)
	match := regexp.MustCompile(`(?m)^` + key + `=(.*)$`).FindSubmatch(content)
	if match == nil {
		t.Fatalf("%s does not set %s", file, key)
	}
	return string(match[1])
}

// timeSetting returns a setting that is a number of seconds or of minutes.
func timeSetting(t *testing.T, file, key string) time.Duration {
	t.Helper()
	number, inMinutes := strings.CutSuffix(setting(t, file, key), "min")
	count, err := strconv.Atoi(number)
	must.NoError(t, err)
	if inMinutes {
		return time.Duration(count) * time.Minute
	}
	return time.Duration(count) * time.Second
}

func TestMountsWaitForEveryAttemptAtPartitioning(t *testing.T) {
	const units = "sealed/usr/lib/systemd/system/"
	const partitions = units + "strongroom-partitions.service"
	attempts, err := strconv.Atoi(setting(t, partitions, "StartLimitBurst"))
	must.NoError(t, err)
	attempt := timeSetting(t, partitions, "TimeoutStartSec") + timeSetting(t, partitions, "RestartSec")
	longest := timeSetting(t, units+"strongroom-data-disk.service", "TimeoutStartSec") + time.Duration(attempts)*attempt
	if waits := timeSetting(t, units+"dev-disk-.device.d/50-strongroom.conf", "JobRunningTimeoutSec"); waits <= longest {
		t.Errorf("the mounts give up after %s, but systemd-repart may not start until %s have passed", waits, longest)
	}
}

func TestPoliciesAreLoadedAfterTheFirstUnitsThatHaveATimeLimit(t *testing.T) {
	after := strings.Fields(setting(t, "usr/lib/systemd/system/strongroom-apparmor@.service", "After"))
	for _, name := range []string{"strongroom-partitions", "systemd-journald", "systemd-modules-load", "systemd-sysctl", "systemd-udevd"} {
		if !slices.Contains(after, name+".service") {
			t.Errorf("the policies are loaded while %s.service starts", name)
		}
	}
}
