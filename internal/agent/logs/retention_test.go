package logs_test

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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
		want := logs.Retention{File: "/var/log/vault/audit.log", Size: bytes, Keep: logs.KeepAll}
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

func TestOldFilesGoOnlyIfTheirRoomIsNeeded(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	// Sizes are percent of the file system. A file is rotated at 5, so ten files take 50.
	const percent = 64 << 10
	type sizes = map[string]int
	for name, c := range map[string]struct {
		files   sizes
		keep    int
		shared  bool
		deleted string
	}{
		"large files with room to spare":    {files: sizes{"log": 5, "log.1": 35, "log.2": 20, "log.3": 15}},
		"large files on a full partition":   {files: sizes{"log": 1, "log.1": 39, "log.2": 20, "log.9": 20, "log.10": 20}, deleted: "log.10 log.9"},
		"one file with all the history":     {files: sizes{"log": 5, "log.1": 80}},
		"one file that leaves little room":  {files: sizes{"log": 0, "log.1": 94}, deleted: "log.1"},
		"a current file that has taken all": {files: sizes{"log": 100}},
		"a file that is still open":         {files: sizes{"log.1": 95, "log.2": 5}},
		"other files that have taken most":  {files: sizes{"log": 1, "log.1": 20, "log.2": 20, "log.3.gz": 25, "other": 34}},
		"other files beside large ones":     {files: sizes{"log": 1, "log.1": 27, "log.2": 27, "other": 45}, deleted: "log.2"},
		"thousands of files":                {files: sizes{"log": 5, "log.1": 45, "log.999": 20, "log.12000": 20}, deleted: "log.12000"},
		"a stated number that fits":         {files: sizes{"log": 5, "log.1": 45, "log.2": 20, "log.3": 15}, keep: 16},
		"a stated number that does not fit": {files: sizes{"log": 5, "log.1": 45, "log.2": 20, "log.3": 25}, keep: 30, deleted: "log.3"},
		"more than the stated number":       {files: sizes{"log": 1, "log.1": 1, "log.2": 1, "log.3": 1}, keep: 2, deleted: "log.3"},
		"a shared file system":              {files: sizes{"log": 1, "log.1": 50, "log.2": 9}, shared: true, deleted: "log.2"},
		"a stated number on a shared one":   {files: sizes{"log": 1, "log.1": 50, "log.2": 9}, shared: true, keep: 12},
	} {
		top := t.TempDir()
		must.NoError(t, unix.Mount("audit", top, "tmpfs", 0, "size=6400k"))
		dir := top
		if c.shared {
			dir = filepath.Join(top, "audit")
			must.NoError(t, os.Mkdir(dir, 0o700))
			must.NoError(t, unix.Mount(dir, dir, "", unix.MS_BIND, ""))
		}
		for file, size := range c.files {
			must.NoError(t, os.WriteFile(filepath.Join(dir, file), make([]byte, size*percent), 0o600))
		}
		deleted, err := logs.Retention{File: dir + "/log", Size: 5 * percent, Keep: cmp.Or(c.keep, logs.KeepAll)}.MakeRoom()
		got := strings.ReplaceAll(strings.Join(deleted, " "), dir+"/", "")
		left := must.Get(os.ReadDir(dir))
		if err != nil || got != c.deleted || len(left) != len(c.files)-len(deleted) {
			t.Errorf("%s: deleted %q and left %v, %v", name, got, left, err)
		}
		must.NoError(t, unix.Unmount(top, unix.MNT_DETACH))
	}
}

// The two programs of strongroom-rotate.service run with the image's rule, and with files of 10k in place of 16M.
func TestDefaultFilesUseTheirPartitionAndNeverFillIt(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	dir, beside := t.TempDir(), t.TempDir()
	must.NoError(t, unix.Mount("audit", dir, "tmpfs", 0, "size=480k,mode=700"))
	defer unix.Unmount(dir, unix.MNT_DETACH)
	rule := regexp.MustCompile(`(?s)postrotate.*endscript`).ReplaceAllString(rotation(t), "")
	rule = strings.ReplaceAll(rule, "/var/log/vault", dir)
	config := filepath.Join(beside, "logrotate.conf")
	must.NoError(t, os.WriteFile(config, []byte(rule), 0o600))
	retention := must.Get(logs.ReadRetention(config))
	retention.Size = 10 << 10
	must.NoError(t, os.WriteFile(config, []byte(strings.Replace(rule, "16M", "10k", 1)), 0o600))

	const written = 50
	for n := range byte(written) {
		must.NoError(t, os.WriteFile(retention.File, bytes.Repeat([]byte{n}, 12<<10), 0o600))
		must.Get(retention.MakeRoom())
		must.Get(exec.Command("/usr/sbin/logrotate", "--state", beside+"/state", config).CombinedOutput())
	}
	kept := len(must.Get(os.ReadDir(dir)))
	if kept != 30 {
		t.Errorf("a partition for 40 files keeps %d, want 30", kept)
	}
	for age := 1; age <= kept; age++ {
		if content := must.Get(os.ReadFile(fmt.Sprint(retention.File, ".", age))); int(content[0]) != written-age {
			t.Errorf("the file %d is that of the rotation %d", age, content[0])
		}
	}
}

func TestSizeThatThePartitionCannotHoldIsReported(t *testing.T) {
	_, err := logs.Retention{File: t.TempDir() + "/log", Size: 1 << 60, Keep: 10}.MakeRoom()
	if err == nil || !strings.Contains(err.Error(), "audit_rotate_size") {
		t.Errorf("got %v", err)
	}
}
