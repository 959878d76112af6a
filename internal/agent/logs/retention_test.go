package logs_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func TestRetentionIsReadFromTheRuleOfTheImage(t *testing.T) {
	path := filepath.Join(t.TempDir(), "logrotate.conf")
	rule := rotation(t)
	read := func(size string) (logs.Retention, error) {
		must.NoError(t, os.WriteFile(path, []byte(strings.Replace(rule, "16M", size, 1)), 0o600))
		return logs.ReadRetention(path)
	}
	for size, bytes := range map[string]uint64{"16M": 16 << 20, "9999G": 9999 << 30} {
		want := logs.Retention{File: "/var/log/vault/audit.log", Size: bytes, Keep: 10}
		if got, err := read(size); got != want || err != nil {
			t.Errorf("%s: got %+v, %v", size, got, err)
		}
	}
	for _, size := range []string{"", "0M", "16", "-1M"} {
		if _, err := read(size); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("%q: got %v", size, err)
		}
	}
}

func TestOldFilesGoOnlyIfTheyAreSurplusOrBlockTheRotation(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	// Sizes are percent of the partition. The files are configured to keep 50.
	const percent = 64 << 10
	type sizes = map[string]int
	for name, c := range map[string]struct {
		files   sizes
		deleted string
	}{
		"large files with room to spare":    {sizes{"log": 5, "log.1": 35, "log.2": 20, "log.3": 15}, ""},
		"large files on a full partition":   {sizes{"log": 1, "log.1": 39, "log.2": 20, "log.9": 20, "log.10": 20}, "log.10 log.9"},
		"one file with all the history":     {sizes{"log": 5, "log.1": 80}, ""},
		"one file that has taken all":       {sizes{"log": 0, "log.1": 100}, "log.1"},
		"a current file that has taken all": {sizes{"log": 100}, ""},
		"a file that is still open":         {sizes{"log.1": 95, "log.2": 5}, ""},
		"other files that have taken most":  {sizes{"log": 1, "log.1": 20, "log.2": 20, "log.3.gz": 25, "other": 34}, ""},
		"other files beside large ones":     {sizes{"log": 1, "log.1": 27, "log.2": 27, "other": 45}, "log.2"},
		"room for the next rotation":        {sizes{"log": 1, "log.1": 46, "log.2": 45}, ""},
		"no room after this rotation":       {sizes{"log": 6, "log.1": 43, "log.2": 45}, "log.2"},
		"no room after the last rotation":   {sizes{"log": 0, "log.1": 6, "log.2": 45, "log.3": 45}, "log.3"},
		"the newest entries, and just room": {sizes{"log": 0, "log.1": 94}, ""},
		"files of an earlier image":         {sizes{"log": 5, "log.1": 45, "log.1000": 50}, "log.1000"},
	} {
		dir := t.TempDir()
		must.NoError(t, unix.Mount("audit", dir, "tmpfs", 0, "size=6400k"))
		for file, size := range c.files {
			must.NoError(t, os.WriteFile(filepath.Join(dir, file), make([]byte, size*percent), 0o600))
		}
		deleted, err := logs.Retention{File: dir + "/log", Size: 5 * percent, Keep: 10}.MakeRoom()
		got := strings.ReplaceAll(strings.Join(deleted, " "), dir+"/", "")
		left := must.Get(os.ReadDir(dir))
		if err != nil || got != c.deleted || len(left) != len(c.files)-len(deleted) {
			t.Errorf("%s: deleted %q and left %v, %v", name, got, left, err)
		}
		must.NoError(t, unix.Unmount(dir, 0))
	}
}

func TestSizeThatThePartitionCannotHoldIsReported(t *testing.T) {
	_, err := logs.Retention{File: t.TempDir() + "/log", Size: 1 << 60, Keep: 10}.MakeRoom()
	if err == nil || !strings.Contains(err.Error(), "audit_rotate_size") {
		t.Errorf("got %v", err)
	}
}
