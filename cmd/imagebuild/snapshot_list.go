package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/restore"
)

func newSnapshotListCommand() *cobra.Command {
	var nodeConfig string
	var limit time.Duration
	c := &cobra.Command{
		Use:   "list (DIRECTORY | --node-config FILE)",
		Short: "List the backups in a directory, or in the sinks of a node.hcl",
		Long: `list shows the backups in each place, the newest first, with their cluster and the result of their restore test. It reads
only the manifests, so it needs neither the private key nor a running cluster. "imagebuild snapshot verify" checks the
content of a backup. With the directory of a cluster, list shows the copies in DIR/backups.

With --node-config, it lists the object stores of the snapshot block. It does not use the nodes' identity, but your own
credentials in these environment variables:

  s3       AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, if needed, AWS_SESSION_TOKEN
  gcs      GOOGLE_OAUTH_ACCESS_TOKEN
  azblob   AZURE_STORAGE_ACCESS_TOKEN

A file sink is on a node. Copy its backups with "imagebuild snapshot fetch", and name DIR or the FOLDER. The exit status
is 1 if a store cannot be read.`,
		Example: `  imagebuild snapshot list prod
  imagebuild snapshot list /srv/backup
  imagebuild snapshot list --node-config node.hcl --format json`,
		Args: func(c *cobra.Command, args []string) error {
			places := len(args)
			if nodeConfig != "" {
				places++
			}
			if clusterOf(c).dir != "" {
				places++
			}
			if places != 1 {
				return &usageError{c.CommandPath(), errors.New("name either one directory, or a node.hcl with --node-config")}
			}
			if limit <= 0 {
				return &usageError{c.CommandPath(), errors.New("--timeout must be positive")}
			}
			return nil
		},
	}
	c.Flags().StringVar(&nodeConfig, "node-config", "", "list the sinks of the node.hcl in `FILE`")
	ca := c.Flags().String("ca", "", "also trust the CA certificates in `FILE`, for a store of your own")
	commandline.Timeout(c, &limit, 5*time.Minute, "give up on a store after this `TIME`")
	format := formatFlag(c, textOrJSON)
	c.RunE = func(c *cobra.Command, args []string) error {
		if dir := clusterOf(c).dir; dir != "" {
			listing := backups.List(c.Context(), dir)
			if len(listing.Archives) == 0 {
				defer c.PrintErrln("  hint: " + dir.Command("snapshot fetch") + " copies the cluster's backups there")
			}
			return printListings(c, *format, []snapshot.Listing{listing})
		}
		if len(args) == 1 {
			return printListings(c, *format, []snapshot.Listing{snapshot.ListDirectory(c.Context(), args[0])})
		}
		stores, err := objectStoresOf(c, nodeConfig)
		if err != nil {
			return err
		}
		user, err := storeUser(*ca)
		if err != nil {
			return err
		}
		var listings []snapshot.Listing
		for _, store := range stores {
			ctx, cancel := context.WithTimeout(c.Context(), limit)
			listings = append(listings, snapshot.ListStore(ctx, store, user))
			cancel()
		}
		return printListings(c, *format, listings)
	}
	return onCluster(c, clusterUse{arguments: "[FOLDER | --node-config FILE]", fallback: func(args []string) fallback {
		if len(args) > 0 || c.Flags().Changed("node-config") {
			return toFiles
		}
		return noFallback
	}})
}

// storeUser has the credentials of the environment. caFile may be empty.
func storeUser(caFile string) (snapshot.User, error) {
	user := snapshot.User{Getenv: os.Getenv}
	if caFile == "" {
		return user, nil
	}
	cas, err := readCertificateFile(caFile)
	if err != nil {
		return user, fmt.Errorf("--ca: %w", err)
	}
	user.CAs = certificates.Encode(cas)
	return user, nil
}

// objectStoresOf returns the sinks of a node.hcl that this machine can reach.
func objectStoresOf(c *cobra.Command, file string) ([]node.SnapshotSink, error) {
	content, err := nodeops.ReadNodeConfig(file)
	if err != nil {
		return nil, err
	}
	block, err := node.ParseSnapshot(file, content)
	if err != nil {
		return nil, err
	}
	var stores []node.SnapshotSink
	for _, sink := range block.Sinks {
		if sink.Type == "file" {
			c.PrintErrln("notice: " + page.Printable(sink.Name()) + " is on the nodes, and is not listed")
			continue
		}
		stores = append(stores, sink)
	}
	if len(stores) == 0 {
		return nil, hints.With(fmt.Errorf("%s has no sink in an object store", file),
			"copy the backups from the nodes with imagebuild snapshot fetch DIRECTORY")
	}
	return stores, nil
}

func printListings(c *cobra.Command, format string, listings []snapshot.Listing) error {
	var failures []error
	rows := [][]string{{"SINK", "BACKUP", "TAKEN", "SIZE", "CLUSTER ID", "LINEAGE", "STATE"}}
	lineages := map[lineage.ID]bool{}
	for _, l := range listings {
		if l.Error != "" {
			failures = append(failures, fmt.Errorf("list %s: %s", l.Sink, l.Error))
		} else if len(l.Archives) == 0 {
			c.PrintErrln(page.Printable(l.Sink) + " contains no backups")
		}
		for _, a := range l.Archives {
			var cluster, ofLineage string
			if a.Manifest != nil {
				cluster = a.Manifest.ClusterID
				ofLineage = cmp.Or(string(a.Manifest.Lineage), "unnamed")
				lineages[a.Manifest.Lineage] = true
			}
			rows = append(rows, []string{l.Sink, a.Name, a.Taken.Format(time.RFC3339), restore.Size(a.Bytes), cluster, ofLineage, archiveState(a)})
		}
	}
	if len(lineages) < 2 {
		column := slices.Index(rows[0], "LINEAGE")
		for i := range rows {
			rows[i] = slices.Delete(rows[i], column, column+1)
		}
	}
	var err error
	if format == commandline.JSON {
		err = commandline.WriteJSON(c.OutOrStdout(), map[string]any{"schema": "strongroom.snapshot-list/v1", "sinks": listings})
	} else if len(rows) > 1 {
		err = printNodeTable(c, c.OutOrStdout(), rows)
	}
	return errors.Join(append(failures, err)...)
}

func archiveState(a snapshot.Listed) string {
	switch {
	case a.Problem != "":
		return a.Problem
	case a.Rehearsal == nil:
		return "complete"
	case a.Rehearsal.Error != "":
		return "its restore test has failed: " + a.Rehearsal.Error
	case a.Rehearsal.Sealed != "":
		return "restored in a test on " + a.Rehearsal.At.UTC().Format(time.DateOnly) + ", but not decrypted"
	}
	return "restored in a test on " + a.Rehearsal.At.UTC().Format(time.DateOnly)
}
