package logs_test

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func TestJournalGetsAThirdOfAPartitionOfItsOwn(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	for size, want := range map[string]string{
		"220m": "SystemMaxUse=110M\nSystemKeepFree=27M\n",
		"12g":  "SystemMaxUse=4096M\nSystemKeepFree=128M\n",
		"180g": "SystemMaxUse=61440M\nSystemKeepFree=128M\n",
	} {
		partition, settings := t.TempDir(), filepath.Join(t.TempDir(), "size.conf")
		must.NoError(t, unix.Mount("var", partition, "tmpfs", 0, "size="+size))
		part := filepath.Join(partition, "var")
		must.NoError(t, os.Mkdir(part, 0o700))
		must.NoError(t, logs.SizeJournal(part, settings))
		if _, err := os.Stat(settings); err == nil {
			t.Errorf("%s: the journal gets a third of a shared file system", size)
		}
		must.NoError(t, logs.SizeJournal(partition, settings))
		if got := string(must.Get(os.ReadFile(settings))); got != "[Journal]\n"+want {
			t.Errorf("%s: got %q, want %q", size, got, want)
		}
		ofAudit := string(must.Get(os.ReadFile(filepath.Join(filepath.Dir(settings), logs.AuditJournalSize))))
		if third := map[string]string{"220m": "73M", "12g": "4096M", "180g": "61440M"}[size]; ofAudit != "[Journal]\nSystemMaxUse="+third+"\n" {
			t.Errorf("%s: the audit journal gets %q", size, ofAudit)
		}
		must.NoError(t, unix.Unmount(partition, 0))
	}
}
