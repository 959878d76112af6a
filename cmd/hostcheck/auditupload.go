package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
)

const (
	// lastUploadTime is for a shutdown after which the node comes back with its entries.
	lastUploadTime = 15 * time.Second
	// finalUploadTime is for a node that may never come back. It is below TimeoutStopSec= of hostcheck-upload-last.service.
	finalUploadTime = 2 * time.Minute
	// expiredStamp has the time at which this node has last deleted the stores' old pieces.
	expiredStamp = "/run/hostcheck/audit-expired"
)

func auditUploadCommand() *cobra.Command {
	var last bool
	cmd := &cobra.Command{
		Use:   "audit-upload",
		Short: "Copy sealed audit entries to the object stores (hostcheck-upload.service)",
		Long: `audit-upload copies the pieces that wait in the outbox to each object store of the snapshot block. It gets them
encrypted from hostcheck-audit.service, and cannot read the audit log.`,
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx := cmd.Context()
			if last {
				ctx = awaitStop(ctx)
			}
			if err := uploadAudit(ctx, last); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&last, "last", false, "wait for the signal of a shutdown, and then seal and upload all entries")
	return cmd
}

func uploadAudit(ctx context.Context, last bool) error {
	id, err := agent.ReadIdentity(node.IdentityPath)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // The node is not configured in this boot, so it knows no store.
	}
	if err != nil || id.Snapshot == nil {
		return err
	}
	stores, err := openObjectStores(id, slog.New(hints.NewTextHandler(os.Stderr, nil)))
	if err != nil {
		return err
	}
	client := outbox.Client{Root: "/"}
	if !last {
		return client.Upload(ctx, stores)
	}
	sealAndUpload := func(ctx context.Context) error {
		_, err := client.Seal(ctx)
		return errors.Join(err, client.Upload(ctx, stores))
	}
	if mayNotComeBack(ctx, id) {
		ctx, cancel := context.WithTimeout(ctx, finalUploadTime)
		defer cancel()
		return wait.Until(ctx, 2*time.Second, sealAndUpload)
	}
	ctx, cancel := context.WithTimeout(ctx, lastUploadTime)
	defer cancel()
	return sealAndUpload(ctx)
}

// mayNotComeBack reports whether a node that retires by itself is being switched off.
func mayNotComeBack(ctx context.Context, id node.Identity) bool {
	if len(id.Retire) == 0 {
		return false
	}
	manager := &agent.Systemd{}
	defer manager.Close()
	off, err := manager.SwitchedOff(ctx)
	return off || err != nil
}

func openObjectStores(id node.Identity, log *slog.Logger) ([]snapshot.Sink, error) {
	metadata := thisNode(log).metadata(log)
	return snapshot.OpenSinks(id.Snapshot.ObjectStores(), snapshotReferences(id, metadata), metadata)
}

// expireAudit deletes the stores' old pieces, at most once a day.
func expireAudit(ctx context.Context, id node.Identity, log *slog.Logger) error {
	if stamp, err := os.Stat(expiredStamp); err == nil && time.Since(stamp.ModTime()).Abs() < 24*time.Hour {
		return nil
	}
	if err := os.WriteFile(expiredStamp, nil, 0o600); err != nil {
		return err
	}
	stores, err := openObjectStores(id, log)
	errs := []error{err}
	for _, store := range stores {
		removed, err := audittrail.In(store, id.ClusterName).Expire(ctx, ownLineage(), time.Now(), id.Snapshot.KeepAuditFor)
		if removed > 0 {
			fmt.Printf("%s: deleted %d expired pieces of the audit log\n", store.Name(), removed)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", store.Name(), err))
		}
	}
	return errors.Join(errs...)
}
