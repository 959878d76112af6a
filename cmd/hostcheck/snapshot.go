package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/change"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/secretstore"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
)

func snapshotCommand() *cobra.Command {
	var now bool
	cmd := &cobra.Command{
		Use:   "snapshot",
		Short: "Back up the cluster with a Raft snapshot",
		Long: `snapshot takes a Raft snapshot if one is due, verifies it, encrypts it, writes it to the sinks of the snapshot
block in node.hcl, and reads it back from each. Then it deletes those of this cluster's backups that the
retention rules no longer keep. Only the active node takes snapshots; on other nodes it does nothing. It
aborts a snapshot for which a step-down or a seal is waiting.

systemd runs it about every 15 minutes, by hostcheck-snapshot.timer, and for imagebuild snapshot take.

"imagebuild help backups" documents the stores, the permissions that they need, and how to test a restore.`,
		Example: `  hostcheck snapshot               # what hostcheck-snapshot.timer runs
  hostcheck snapshot --now         # take one now, for example before an upgrade`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			steps := func(p *commandline.Plan, id node.Identity) { planSnapshot(p, id, now) }
			if err := confirm(cmd, steps); err != nil {
				return err
			}
			if os.Remove(change.SnapshotCheckPath) == nil {
				return answerSnapshotCheck(cmd.Context())
			}
			requested := os.Remove(change.SnapshotRequestPath) == nil
			if err := takeSnapshot(cmd.Context(), now || requested); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&now, "now", false, "take a snapshot for every sink, even if none is due")
	return commandline.Changes(cmd, commandline.Change{
		What:      "the cluster's backups: adds one, and deletes those that have expired",
		RunByUnit: true,
		AsksWith:  "now",
	})
}

func takeSnapshot(ctx context.Context, now bool) error {
	log := slog.New(hints.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	id, err := agent.ReadIdentity(node.IdentityPath)
	if err != nil {
		return err
	}
	if id.Snapshot == nil {
		fmt.Println("node.hcl has no snapshot block: no backup is taken")
		return nil
	}
	if err := publishRecoveries(ctx, log); err != nil {
		log.Warn("cannot publish the record of recoveries", "error", err)
	}
	if delay := keyshares.BackupDelay("/"); delay > 0 {
		fmt.Printf("a rekey has just rotated the data key: waiting for %s\n", delay.Round(time.Second))
		if err := wait.Sleep(ctx, delay); err != nil {
			return err
		}
	}
	result, err := runSnapshot(ctx, id, now, log)
	if err != nil && len(result.Sinks) == 0 {
		result.Error, result.Hint = err.Error(), hints.Of(err)
	}
	if result.At.IsZero() {
		result.At = time.Now().UTC()
	}
	printSnapshot(os.Stdout, result)
	if err := (backupapi.Memory{Root: "/"}).NoteRun(result); err != nil {
		log.Warn("cannot note the backup for the node's status", "error", err)
	}
	err = errors.Join(err, snapshot.WriteResult(snapshot.ResultPath, result))
	// An operator who has asked for a backup does not wait for this.
	if result.Active && !now {
		if err := expireAudit(ctx, id, log); err != nil {
			log.Warn("cannot delete the expired pieces of the audit log", "error", err)
		}
		if err := rereadImages(ctx, id, log); err != nil {
			log.Warn("cannot confirm that the kept images are intact", "error", err)
		}
	}
	return err
}

func ownLineage() lineage.ID { return lineage.Read(lineage.Directory) }

func rereadImages(ctx context.Context, id node.Identity, log *slog.Logger) error {
	stores, err := openObjectStores(id, log)
	errs := []error{err}
	for _, store := range stores {
		if err := snapshot.RereadImages(ctx, store, id.ClusterName, time.Now); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", store.Name(), err))
		}
	}
	return errors.Join(errs...)
}

// answerSnapshotCheck tells a reload whether the credentials for backups work.
func answerSnapshotCheck(ctx context.Context) error {
	var reason string
	if err := checkSnapshotAccess(ctx); err != nil {
		reason = hints.Render(err)
	}
	if err := os.WriteFile(change.SnapshotCheckedPath, []byte(reason), 0o600); err != nil {
		return &exit{exitFail, err}
	}
	return nil
}

func checkSnapshotAccess(ctx context.Context) error {
	id, err := agent.ReadIdentity(node.IdentityPath)
	if err != nil || id.Snapshot == nil {
		return err
	}
	source, sinks, err := openSnapshots(ctx, id, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	return errors.Join(source.TryToken(ctx), snapshot.TrySinks(ctx, sinks))
}

func snapshotReferences(id node.Identity, metadata cloud.Metadata) reference.Reader {
	references := agent.ReferenceReader(id, os.Getenv("CREDENTIALS_DIRECTORY"))
	references.Secret = secretstore.New(metadata).Read
	return references
}

func openSnapshots(ctx context.Context, id node.Identity, log *slog.Logger) (*cluster.Source, []snapshot.Sink, error) {
	own := thisNode(log)
	metadata := own.metadata(log)
	references := snapshotReferences(id, metadata)
	source, err := agent.SnapshotSource(ctx, id, own.serverAddr(), references.Credentials, references, log)
	if err != nil {
		return nil, nil, err
	}
	sinks, err := snapshot.OpenSinks(id.Snapshot.Sinks, references, metadata)
	return source, sinks, err
}

func runSnapshot(ctx context.Context, id node.Identity, now bool, log *slog.Logger) (snapshot.Result, error) {
	own := thisNode(log)
	source, sinks, err := openSnapshots(ctx, id, log)
	if err != nil {
		return snapshot.Result{}, err
	}
	c := id.Snapshot
	taker := snapshot.Taker{Options: snapshot.Options{
		Source: source, Recipients: c.Recipients, Every: c.Every,
		Retention:   snapshot.Retention{For: c.KeepFor, Least: c.KeepLeast, Most: c.KeepMost},
		ClusterName: id.ClusterName, Lineage: ownLineage(), LastTaken: snapshot.LastTaken(snapshot.ResultPath),
		NodeID: id.NodeID, Server: own.server.ID, Now: time.Now, Log: log,
		Audit: render.DeclaredAudit(own.server, id.Audit), Tear: readTear, Escrow: agent.OwnEscrow(os.Getenv("CREDENTIALS_DIRECTORY")),
	}}
	taker.Progress = func(r snapshot.Result) {
		if err := snapshot.WriteResult(snapshot.ResultPath, r); err != nil {
			log.Warn("cannot write the result so far", "error", err)
		}
	}
	taker.Sinks = sinks
	result, err := taker.Run(ctx, now)
	if id.Auth == nil {
		if err := agent.RecordSnapshotToken(ctx, source, expiry.SnapshotPath); err != nil {
			log.Warn("cannot record when the token expires", "error", err)
		}
	}
	return result, err
}

func printSnapshot(out io.Writer, r snapshot.Result) {
	if !r.Active {
		if r.Error == "" {
			fmt.Fprintln(out, "this node is not the active node: nothing to do")
		}
		return
	}
	for _, s := range r.Sinks {
		switch {
		case s.Error != "":
			fmt.Fprintf(out, "%s: NOT BACKED UP: %s\n", s.Sink, s.Error)
		case s.Stored:
			fmt.Fprintf(out, "%s: %s, %d bytes, verified and read back\n", s.Sink, s.Archive, s.Bytes)
		default:
			fmt.Fprintf(out, "%s: no snapshot due, the last one is %s\n", s.Sink, s.Archive)
		}
		if i := s.Ignored; i != nil && *i != (snapshot.Ignored{}) {
			fmt.Fprintf(out, "%s: backups that are left alone: %d of other clusters, %d unverified, %d with a wrong date\n", s.Sink, i.OtherCluster+i.OtherLineage, i.Unverified, i.WrongDate)
		}
		if s.Removed > 0 {
			fmt.Fprintf(out, "%s: deleted %d expired files\n", s.Sink, s.Removed)
		}
	}
}
