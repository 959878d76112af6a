package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

func newSnapshotCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "snapshot",
		Short: "Take, fetch, list, verify and restore the backups of a cluster",
		Long: `snapshot takes, fetches, lists, verifies and restores the backups of a cluster, and rehearses a restore. They are
encrypted and the nodes do not have the private key, so verify and restore them where the key is, such as on an
operator's machine. "imagebuild help backups" and "imagebuild help restore" describe the procedures.`,
		Args:       cobra.NoArgs,
		SuggestFor: []string{"backup"},
		RunE:       func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newSnapshotTakeCommand(), newSnapshotFetchCommand(), newSnapshotListCommand(),
		newSnapshotVerifyCommand(), newSnapshotRestoreCommand(), newSnapshotRehearseCommand())
	return c
}

func newSnapshotVerifyCommand() *cobra.Command {
	var format *string
	c := &cobra.Command{
		Use:   "verify FILE",
		Short: "Verify that a snapshot is complete",
		Long: `verify checks a snapshot against its own checksums, and against its manifest (FILE.json) if there is one. To check the
contents of an encrypted snapshot, name the private key with --identity. Without the key, the command only compares the
file with its manifest. It writes no files.

With DIR, it uses the key in that directory, and FILE defaults to the newest backup in DIR/backups.`,
		Example: `  imagebuild snapshot verify prod
  imagebuild snapshot verify prod.20261122T203000Z.0a1b2c3d.snap.age --identity key.txt`,
		Args: func(c *cobra.Command, args []string) error {
			if !namesOneArchive(c, args) {
				return &usageError{c.CommandPath(), fmt.Errorf("want one file, got %d", len(args))}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			archive, err := archiveOf(c, args)
			if err != nil {
				return err
			}
			identities, err := backupIdentities(c)
			if err != nil {
				return err
			}
			known, err := snapshot.CheckFile(archive, identities)
			if err != nil {
				return err
			}
			if *format == commandline.JSON {
				return printCheckedJSON(c, archive, known)
			}
			return printChecked(c, archive, known)
		},
	}
	backupIdentityFlag(c)
	format = formatFlag(c, textOrJSON)
	return onCluster(c, clusterUse{arguments: "[FILE]", fallback: withArgument(toFiles)})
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

func printCheckedJSON(c *cobra.Command, path string, known snapshot.Checked) error {
	content := known.Content
	if content == nil {
		content = &known.Manifest.Content
	}
	return commandline.WriteJSON(c.OutOrStdout(), struct {
		Schema          string            `json:"schema"`
		Archive         string            `json:"archive"`
		ContentVerified bool              `json:"content_verified"` // false: the content is what the manifest states
		MatchesManifest bool              `json:"matches_manifest"` // false: there is no manifest
		Content         *snapshot.Content `json:"content"`
	}{"strongroom.snapshot-check/v1", path, known.Content != nil, known.Manifest != nil, content})
}
