package logs

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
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

func TestScrubErasesOnlyFilesWithAuditEntries(t *testing.T) {
	s := Scrub{Directory: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	const quote = "try journalctl SYSLOG_IDENTIFIER=vault-audit"
	journalFile(t, s.Directory, "system@1.journal", "hostcheck", quote)
	journalFile(t, s.Directory, "system@2.journal", "openbao-audit", "private")
	active := journalFile(t, s.Directory, activeJournal, "vault-audit", "private")
	blocks := filepath.Join(t.TempDir(), "blocks")
	must.NoError(t, os.Link(active, blocks))

	must.NoError(t, s.SetAside())
	journalFile(t, s.Directory, activeJournal, "systemd", "this boot")
	must.NoError(t, s.Erase(t.Context()))
	left := string(must.Get(exec.Command("journalctl", "--directory="+s.Directory, "--output=cat").Output()))
	if strings.Contains(left, "private") || !strings.Contains(left, quote) || !strings.Contains(left, "this boot") {
		t.Errorf("the journal contains:\n%s", left)
	}
	if bytes.Contains(must.Get(os.ReadFile(blocks)), []byte("private")) {
		t.Error("the file was deleted without being overwritten")
	}
}

func TestScrubWaitsForTheLogReceiver(t *testing.T) {
	s := Scrub{Directory: t.TempDir(), UploadState: t.TempDir() + "/state", Patience: time.Hour, Log: slog.New(slog.DiscardHandler)}
	file := journalFile(t, s.Directory, "system@1.journal", "vault-audit", "private")
	must.NoError(t, os.WriteFile(s.UploadState, []byte("LAST_CURSOR=s=a;i=1;t=fff\n"), 0o600))
	untilShutdown, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	must.NoError(t, s.Erase(untilShutdown))
	must.Get(os.Stat(file))

	must.NoError(t, os.WriteFile(s.UploadState, []byte("LAST_CURSOR=s=a;i=2;t=1000\n"), 0o600))
	must.NoError(t, s.Erase(t.Context()))
	if _, err := os.Stat(file); err == nil {
		t.Error("the shipped file has stayed")
	}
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
