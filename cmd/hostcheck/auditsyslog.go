package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/activation"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/agent/syslogdevice"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node"
)

// The sockets for syslog of the machine's journal, and of the audit journal of an image with log shipping.
const (
	systemJournalSocket = "/run/systemd/journal/dev-log"
	auditJournalSocket  = "/run/systemd/journal.audit/dev-log"
)

func auditSyslogCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "audit-syslog FILE",
		Short: "Keep the audit entries that the file lacks (hostcheck-syslog.service)",
		Long: `audit-syslog receives the entries of the server's syslog device, compares them with the audit file, and encrypts the
missing ones to /var. In an image with log shipping, it also passes every entry on to the journal on the audit partition.`,
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := receiveSyslog(cmd.Context(), args[0]); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}

func receiveSyslog(ctx context.Context, file string) error {
	sockets := activation.Files(true)
	if len(sockets) != 1 {
		return errors.New("no socket from systemd: start hostcheck-syslog.socket")
	}
	defer sockets[0].Close()
	runtime.GOMAXPROCS(1) // More threads would only wake each other.
	log := slog.New(hints.NewTextHandler(os.Stderr, nil))
	directory := filepath.Dir(file)
	keeper := &syslogdevice.Keeper{Settings: node.MissedAuditPath, Directory: node.MissedAuditDirectory, Lineage: ownLineage}
	device := syslogdevice.Device{Socket: int(sockets[0].Fd()), File: file, Keep: keeper.Keep, Log: log}

	// The helpers end after the device, which may still pass them entries.
	helping, stopHelpers := context.WithCancel(context.WithoutCancel(ctx))
	var helpers sync.WaitGroup
	defer helpers.Wait()
	defer stopHelpers()
	// Drop-ins set these variables, for log shipping and for encrypted data.
	switch {
	case os.Getenv("AUDIT_SHIPPED") != "":
		journal := syslogdevice.NewJournal(auditJournalSocket, log)
		helpers.Go(func() { journal.Run(helping) })
		helpers.Go(func() { publishJournalEnd(helping, directory, log) })
		device.Copy = journal.Send
		keeper.Otherwise = func([]byte) {} // The journal has them.
	case os.Getenv("AUDIT_ENCRYPTED") == "":
		journal := syslogdevice.NewJournal(systemJournalSocket, log)
		helpers.Go(func() { journal.Run(helping) })
		// The directory has the server's name, as the device's tag does. 38 is auth.info.
		keeper.Otherwise = func(line []byte) { journal.Send(fmt.Appendf(nil, "<38>%s-audit: %s", filepath.Base(directory), line)) }
	}
	return device.Run(ctx)
}

// publishJournalEnd lets the agent compute the backlog of the audit journal.
func publishJournalEnd(ctx context.Context, directory string, log *slog.Logger) {
	failures := 0
	for range wait.Every(5 * time.Second).Attempts(ctx) {
		err := logs.CopyAuditJournalHeader(directory, logs.AuditJournalHeader)
		if err == nil {
			failures = 0
			continue
		}
		failures++
		// One failure is usual while journald rotates the file.
		if failures == 2 {
			log.Error("the backlog of log shipping does not count the audit entries", "error", err)
		}
	}
}
