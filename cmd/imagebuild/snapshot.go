package main

import (
	"fmt"
	"time"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

func newSnapshotCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "snapshot",
		Short: "Verify and restore snapshots of a cluster, and rehearse a restore",
		Long: `snapshot verifies and restores the archives that nodes have stored in their sinks. Run it where the private key of a recipient is, such as an
operator's machine or a job; nodes do not have it. docs/restore.md describes how to restore a cluster.`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newSnapshotVerifyCommand(), newSnapshotRestoreCommand(), newSnapshotRehearseCommand())
	return c
}

func newSnapshotVerifyCommand() *cobra.Command {
	var identity string
	c := &cobra.Command{
		Use:   "verify FILE",
		Short: "Verify that a snapshot is complete",
		Long: `verify checks a snapshot against its own checksums, and against the manifest beside it (FILE.json) if there is one. An encrypted
snapshot requires the identity of a recipient (--identity); without it only the manifest is checked. Nothing is written.`,
		Example: `  imagebuild snapshot verify prod.20261122T203000Z.0a1b2c3d.snap.age --identity key.txt`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{c.CommandPath(), fmt.Errorf("want one file, got %d", len(args))}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			var identities []age.Identity
			if identity != "" {
				var err error
				if identities, err = snapshot.ReadIdentities(identity); err != nil {
					return err
				}
			}
			known, err := snapshot.CheckFile(args[0], identities)
			if err != nil {
				return err
			}
			return printChecked(c, args[0], known)
		},
	}
	c.Flags().StringVar(&identity, "identity", "", "age identity `FILE` with the private key of a recipient")
	return c
}

func printChecked(c *cobra.Command, path string, known snapshot.Checked) error {
	path = page.Printable(path)
	content := known.Content
	if content == nil {
		content = &known.Manifest.Content
		c.Printf("%s: matches its manifest, which says that it was complete at %s; it was not decrypted\n", path, known.Manifest.Verified.Format(time.RFC3339))
	} else {
		c.Printf("%s: complete snapshot\n", path)
	}
	c.Printf("Raft index %d, term %d, %d entries, seal %s\n", content.Index, content.Term, content.Entries, page.Printable(content.Seal))
	if content.KeyID != "" {
		c.Printf("a restore requires the seal's key %s\n", page.Printable(content.KeyID))
	}
	return nil
}
