package main

import (
	"cmp"
	"slices"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
)

// namesOneArchive reports whether the arguments name one backup, or leave it to the directory of a cluster.
func namesOneArchive(c *cobra.Command, args []string) bool {
	if clusterOf(c).dir == "" {
		return len(args) == 1
	}
	return len(args) <= 1 && !slices.Contains(args, "") // An unset variable of a script must not mean the newest backup.
}

func archiveOf(c *cobra.Command, args []string) (string, error) {
	if dir := clusterOf(c).dir; dir != "" {
		return backups.Archive(dir, argumentOr(args, ""))
	}
	return args[0], nil
}

func backupIdentityFlag(c *cobra.Command) {
	c.Flags().String("identity", "", "age identity `FILE` with the private key of a recipient; with DIR, your own age or SSH key")
}

// backupIdentities returns the backup key of the directory. If there is no directory, or --identity does not open it, that
// flag names the key of a recipient.
func backupIdentities(c *cobra.Command) ([]age.Identity, error) {
	file := flagValue(c, "identity")
	var unopened error
	if cluster := clusterOf(c); cluster.dir != "" {
		r, err := cluster.open()
		if err == nil {
			return credentials.ReadIdentities(r, clusterdir.BackupKey)
		}
		unopened = err
	}
	if file == "" {
		return nil, unopened
	}
	identities, err := snapshot.ReadIdentities(file)
	if err != nil {
		return nil, cmp.Or(unopened, err)
	}
	return identities, nil
}
