package logs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// journalFile makes a real journal file with one entry, and returns its path.
func journalFile(t *testing.T, directory, name, identifier, message string) string {
	file := filepath.Join(directory, machine, name)
	must.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	write := exec.Command(program(t, "systemd-journal-remote"), "--output="+file, "-")
	write.Stdin = strings.NewReader(fmt.Sprintf("__REALTIME_TIMESTAMP=4096\n__MONOTONIC_TIMESTAMP=1\n_BOOT_ID=%s\nMESSAGE=%s\nSYSLOG_IDENTIFIER=%s\n\n",
		machine, message, identifier))
	if out, err := write.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return file
}

func TestBacklogCountsBothJournals(t *testing.T) {
	directory := t.TempDir()
	header := filepath.Join(directory, "header")
	system := Backlog{Newest: time.Unix(100, 0), Shipped: time.Unix(99, 0), Entries: 2}
	if got := system.With(must.Get(ReadAuditBacklog(header, directory+"/state"))); got != system {
		t.Errorf("before the server has started: %+v", got)
	}
	file := journalFile(t, directory, activeJournal, "vault-audit", "private")
	must.NoError(t, os.Rename(filepath.Dir(file), directory+"/journal"))
	must.NoError(t, CopyAuditJournalHeader(directory, header))
	if got := system.With(must.Get(ReadAuditBacklog(header, directory+"/state"))); got.Entries != 3 || !got.Shipped.IsZero() {
		t.Errorf("with an audit entry that was never shipped: %+v", got)
	}
}
