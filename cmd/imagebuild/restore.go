package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/restore"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
)

type restoreFlags struct {
	overwrite, user, passwordFile string
	agentPort                     int
	ignoreRoom, awaitUnseal       bool
	noBackup                      bool
	patience                      time.Duration
	format                        *string
}

func newSnapshotRestoreCommand() *cobra.Command {
	var f restoreFlags
	c := &cobra.Command{
		Use:   "restore BACKUP",
		Short: "Restore a snapshot into a cluster",
		Long: `restore replaces all data of a cluster with the data in a backup. It decrypts the backup while it sends it to the
active node, and waits until the cluster serves the restored data. It never writes the decrypted backup to a disk, and
you can interrupt it and run it again.

The target is normally a new cluster, right after "vault operator init". To restore into a cluster that is in use, name
its id with --replace-cluster, which --yes does not imply. The cluster stays unchanged if the backup is incomplete, if
the cluster's seal cannot decrypt it, or if a node reports too little free space.

With --replace-cluster, the command first saves the cluster's present state, and stops if it cannot. That backup is
encrypted to the key of --identity or of DIR, and goes into the folder "replaced" beside BACKUP or in DIR/backups.

The command connects with Vault's environment variables. Set VAULT_ADDR to a node or the load balancer, VAULT_TOKEN to a
root token, and VAULT_CACERT if needed. It uses the same certificates to ask the agents for their free space.
"imagebuild help restore" describes the whole procedure.

DIR supplies the address, the CA, the backups' key, and by default the newest backup in DIR/backups. No login of a
directory may restore, so pass --with-token. For a cluster that is lost, use "imagebuild up DIR --restore" instead.`,
		Example: `  imagebuild snapshot restore prod.20261122T203000Z.0a1b2c3d.snap.age --identity key.txt
  imagebuild snapshot restore prod.20261122T203000Z.0a1b2c3d.snap.age --identity key.txt \
      --replace-cluster 6f1c2a9e-5b7d-4c38-9e02-7d41a8c3b6f5`,
		Args: func(c *cobra.Command, args []string) error {
			if err := f.check(c, args); err != nil {
				return &usageError{c.CommandPath(), err}
			}
			return nil
		},
		RunE: f.run,
	}
	backupIdentityFlag(c)
	rootTokenFlag(c)
	c.Flags().StringVar(&f.overwrite, "replace-cluster", "", "`ID` of the target cluster, to replace its data although it is in use")
	c.Flags().BoolVar(&f.noBackup, "no-backup", false, "do not save the state that --replace-cluster overwrites")
	c.Flags().BoolVar(&f.ignoreRoom, "ignore-room", false, "do not ask the agents for the free space of the nodes")
	c.Flags().BoolVar(&f.awaitUnseal, "await-unseal", false, "with a Shamir seal, wait until the key holders have unsealed the restored server, and confirm the result")
	commandline.Timeout(c, &f.patience, restore.DefaultPatience, "wait this `TIME` for the server after the upload")
	c.Flags().IntVar(&f.agentPort, "agent-port", 9810, "`PORT` of the agents")
	c.Flags().StringVar(&f.user, "agent-user", "", "log in to the agents as `USER`, if node.hcl sets basic_auth")
	c.Flags().StringVar(&f.passwordFile, "agent-password-file", "", "`FILE` with the password of --agent-user")
	f.format = formatFlag(c, textOrJSON)
	onCluster(c, clusterUse{arguments: "[BACKUP]", fallback: withArgument(toVariables)})
	return commandline.Changes(c, commandline.Change{
		What: "the cluster of DIR or at VAULT_ADDR: replaces all its data with a backup",
	})
}

func planRestore(archive string, p restore.Plan) commandline.Plan {
	var plan commandline.Plan
	if m := p.Manifest; m != nil {
		archive += fmt.Sprintf(", taken at %s from the cluster %s (id %s)", m.Taken.Format(time.RFC3339), m.ClusterName, m.ClusterID)
	}
	if p.SavesIn != "" {
		plan.Step("Save the present state of the cluster in %s.", p.SavesIn)
	}
	plan.Step("Replace all data of the cluster %s (id %s) at %s with %s.", p.ClusterName, p.ClusterID, p.Address, archive)
	plan.Warn("Every secret, login and token that is not in the backup is lost.")
	return plan
}

// warnOfOtherShares adds what the directory knows about the archive's key shares, if they are not the present ones.
func warnOfOtherShares(c *cobra.Command, plan *commandline.Plan, m *snapshot.Manifest) {
	cluster := clusterOf(c)
	if cluster.dir == "" || m == nil {
		return
	}
	view, err := cluster.observe()
	if err != nil {
		plan.Warn("The backup's key shares cannot be checked: %v", hints.Render(err))
		return
	}
	if warning := shares.Read(cluster.run, view).RestoreWarning(m.Keys); warning != "" {
		plan.Warn("%s", warning)
	}
}

// check reports all errors of the command line at once.
func (f *restoreFlags) check(c *cobra.Command, args []string) error {
	var wrong []error
	if !namesOneArchive(c, args) {
		wrong = append(wrong, fmt.Errorf("want one backup, got %d", len(args)))
	}
	if (f.user == "") != (f.passwordFile == "") {
		wrong = append(wrong, errors.New("--agent-user and --agent-password-file require each other"))
	}
	if f.patience <= 0 {
		wrong = append(wrong, fmt.Errorf("--timeout: %s is not positive", f.patience))
	}
	if f.agentPort < 1 || f.agentPort > 65535 {
		wrong = append(wrong, fmt.Errorf("--agent-port: %d is not a port", f.agentPort))
	}
	return errors.Join(wrong...)
}

const unsealNow = "unseal all servers with the unseal keys of the backup (imagebuild unseal); " +
	"if that is another cluster's, first restart all machines"

func (f *restoreFlags) run(c *cobra.Command, args []string) error {
	archive, err := archiveOf(c, args)
	if err != nil {
		return err
	}
	if dir := clusterOf(c).dir; dir != "" && !usesOwnToken(c) {
		return hints.With(errors.New("a restore requires a root token"),
			"put one into VAULT_TOKEN, and pass --with-token; if the cluster is lost, run "+dir.Command("up", "--restore", archive))
	}
	o, err := f.options(c, archive)
	if err != nil {
		return err
	}
	// This keeps the heap small, although age allocates a buffer for each chunk.
	defer debug.SetGCPercent(debug.SetGCPercent(50))
	var printing sync.Mutex
	o.Print = func(line string) {
		printing.Lock()
		defer printing.Unlock()
		c.PrintErrf("%s  %s\n", time.Now().UTC().Format(time.TimeOnly), page.Printable(line))
	}
	if f.awaitUnseal {
		o.Unseal = func(context.Context) error {
			o.Print("the server has sealed itself; " + unsealNow)
			return nil
		}
	}
	o.Confirm = func(p restore.Plan) error {
		return commandline.Confirm(c, func() (commandline.Plan, error) {
			plan := planRestore(archive, p)
			warnOfOtherShares(c, &plan, p.Manifest)
			return plan, nil
		})
	}
	result, err := restore.Run(c.Context(), o)
	if err != nil {
		return err
	}
	if result.NeedsRestart {
		o.Print("joins and failovers can fail until this cluster has restarted; " + restore.RestartAdvice)
	}
	if *f.format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(), struct {
			Schema       string         `json:"schema"`
			ClusterID    string         `json:"cluster_id,omitempty"`
			Sealed       bool           `json:"sealed"` // the server waits for the unseal keys of the archive's cluster
			NeedsRestart bool           `json:"needs_restart,omitempty"`
			Saved        *restore.Saved `json:"saved,omitempty"`
		}{"strongroom.restore/v1", result.ClusterID, result.Sealed, result.NeedsRestart, result.Saved})
	}
	c.Print(describeRestore(result, clusterOf(c).dir))
	c.Print(describeSaved(result, clusterOf(c).dir, flagValue(c, "identity")))
	return nil
}

func afterRestore(dir clusterdir.Directory) string {
	if dir == "" {
		return ""
	}
	return fmt.Sprintf("next: %s, then check the data, then %s\n", dir.Command("up"), dir.Command("snapshot take"))
}

func describeRestore(result restore.Result, dir clusterdir.Directory) string {
	id := page.Printable(result.ClusterID)
	if result.Sealed {
		text := "the server has taken the snapshot and sealed itself: " + unsealNow + "\n"
		if id != "" {
			text += "vault status must then show the cluster id " + id + "\n"
		}
		return text + afterRestore(dir)
	}
	text := "restored: the cluster " + id + " is active, and its logins and tokens are those of the backup\n"
	if !result.NeedsRestart {
		text += afterRestore(dir)
	}
	return text
}

// describeSaved says how to return to the state that a restore has overwritten.
func describeSaved(result restore.Result, dir clusterdir.Directory, identity string) string {
	if result.Saved == nil {
		return ""
	}
	words := []string{result.Saved.Archive}
	if dir != "" {
		words = []string{string(dir), result.Saved.Archive, "--with-token"}
	}
	if key := cmp.Or(result.Saved.KeyFile, identity); key != "" {
		words = append(words, "--identity", key)
	}
	words = append(words, "--replace-cluster", cmp.Or(page.Printable(result.ClusterID), "ID"))
	return "saved: the overwritten state is in " + result.Saved.Archive + "\n" +
		"to return to it, put a root token of the restored cluster into VAULT_TOKEN, and run\n" +
		"  imagebuild snapshot restore " + hints.Quote(words...) + "\n"
}

// options reads the files of the flags, and finds the cluster.
func (f *restoreFlags) options(c *cobra.Command, archive string) (o restore.Options, err error) {
	o = restore.Options{Archive: archive, Overwrite: f.overwrite, Patience: f.patience, NoBackup: f.noBackup}
	if dir := clusterOf(c).dir; dir != "" {
		o.Backups = dir.Path(clusterdir.BackupsDir)
		savesState := f.overwrite != "" && !f.noBackup
		if err := dir.CheckBackups(); err != nil && savesState {
			return o, err
		}
	}
	o.Identities, err = backupIdentities(c)
	if err != nil {
		return o, err
	}
	if !f.ignoreRoom {
		o.Agents = &restore.Agents{Port: f.agentPort, User: f.user}
		if f.user != "" {
			password, err := readLine(f.passwordFile)
			if err != nil {
				return o, fmt.Errorf("--agent-password-file: %w", err)
			}
			o.Agents.Password = reference.NewSecret(password)
		}
	}
	const hint = "set VAULT_ADDR to the target, and VAULT_TOKEN to its root token: see imagebuild help restore-by-hand"
	target, err := clusterOf(c).server(clusterdir.AdminLogin, vaultclient.Needs{Hint: hint})
	if err != nil {
		return o, err
	}
	o.Address = target.Address
	o.Transport = target.Transport
	o.Token = reference.NewSecret([]byte(target.Token))
	return o, nil
}
