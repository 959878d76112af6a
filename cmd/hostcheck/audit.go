package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/coreos/go-systemd/v22/activation"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

func auditCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "audit-watch FILE",
		Short: "Seal the audit log, and report the use of root tokens (hostcheck-audit.service)",
		Long: `audit-watch follows the audit log and writes a journal entry when a root token is used or created. It runs as the
server's user, because the agent may not read the audit log; the agent exports its counters as metrics.

With a socket from systemd, it also seals the entries into the outbox, and serves the encrypted pieces there.`,
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			debug.SetGCPercent(50)
			log := slog.New(hints.NewTextHandler(os.Stderr, nil))
			journal := telemetry.NewJournal(nil)
			w := logs.Watcher{File: args[0], Counters: logs.CountersPath, OwnInit: node.OwnInitPath, Log: log, Now: time.Now, Event: func(use logs.RootUse, more int) {
				if err := journal.RootToken(telemetry.RootToken{Made: use.Made, Operation: use.Operation, Path: use.Path, Remote: use.Remote,
					Request: use.Request, At: use.At, More: more}); err != nil {
					log.Error("cannot write the use of a root token to the journal", "path", use.Path, "error", err)
				}
			}}
			if keep, isSet := rotatedFilesToKeep(); isSet {
				w.Rotation = &logs.Rotation{Request: logs.RotationPath, Keep: keep}
			}
			tasks, ctx := errgroup.WithContext(cmd.Context())
			if err := startOutbox(ctx, tasks, log); err != nil {
				return &exit{exitFail, err}
			}
			tasks.Go(func() error { return w.Run(ctx) })
			if err := tasks.Wait(); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}

// rotatedFilesToKeep reads the variable that the control audit-log-rotated sets.
func rotatedFilesToKeep() (keep int, isSet bool) {
	keep, err := strconv.Atoi(os.Getenv("AUDIT_ROTATE_KEEP"))
	return keep, err == nil && (keep > 0 || keep == logs.KeepAll)
}

func readRetention(rule string) (logs.Retention, error) {
	retention, err := logs.ReadRetention(rule)
	if keep, isSet := rotatedFilesToKeep(); isSet {
		retention.Keep = keep
	}
	return retention, err
}

// startOutbox does nothing without a socket from systemd.
func startOutbox(ctx context.Context, tasks *errgroup.Group, log *slog.Logger) error {
	listeners, err := activation.Listeners()
	if err != nil || len(listeners) == 0 {
		return err
	}
	retention, err := readRetention(logs.RulePath)
	if err != nil {
		return err
	}
	o := &outbox.Outbox{Retention: retention, Root: "/", Log: log, Now: time.Now}
	tasks.Go(func() error { return o.Serve(ctx, listeners[0]) })
	tasks.Go(func() error {
		o.Run(ctx)
		return nil
	})
	return nil
}

func auditRoomCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "audit-room LOGROTATE-CONFIG [COMMAND...]",
		Short: "Keep the audit files from filling their partition (strongroom-rotate.service)",
		Long: `audit-room deletes the oldest rotated audit files from a partition that is short of room, unless the outbox seals
and deletes them. Then it runs COMMAND, which is logrotate, while the outbox leaves the files alone. It runs as the
server's user.`,
		Args:   cobra.MinimumNArgs(1),
		Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			retention, err := readRetention(args[0])
			if err != nil {
				return &exit{exitFail, err}
			}
			unlock, err := retention.Lock()
			if err != nil {
				return &exit{exitFail, err}
			}
			defer unlock()
			roomErr := makeRoom(cmd, retention)
			rotationErr := logs.Rotate(cmd.Context(), args[1:], cmd.OutOrStdout(), cmd.ErrOrStderr())
			if err := errors.Join(roomErr, rotationErr); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}

func makeRoom(cmd *cobra.Command, retention logs.Retention) error {
	if outbox.Manages(filepath.Dir(retention.File)) {
		return retention.CheckSize()
	}
	deleted, err := retention.MakeRoom()
	for _, name := range deleted {
		fmt.Fprintf(cmd.OutOrStdout(), "Deleted %s to make room for new audit entries.\n", name)
	}
	return err
}

func journalSizeCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "journal-size FILE",
		Short:  "Size the journal from its partition (strongroom-journal-size.service)",
		Long:   "journal-size writes the settings of journald that give the journal its share of /var.",
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(_ *cobra.Command, args []string) error {
			if err := logs.SizeJournal("/var", args[0]); err != nil {
				return &exit{exitFail, fmt.Errorf("cannot size the journal: %w", err)}
			}
			return nil
		},
	}
}
