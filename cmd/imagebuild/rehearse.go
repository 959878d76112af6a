package main

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/hashicorp/go-secure-stdlib/parseutil"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/rehearse"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

type rehearseFlags struct {
	server, config, unsealKeys, canary, tokenFile, directory string
	image, dataSize, nodeConfig, command                     string
	within                                                   time.Duration
	format                                                   *string
	passive                                                  bool
	shares                                                   rehearseShares
}

func newSnapshotRehearseCommand() *cobra.Command {
	var f rehearseFlags
	c := &cobra.Command{
		Use:   "rehearse FILE|DIRECTORY --server PROGRAM",
		Short: "Restore a snapshot in a temporary server, to test it or to read from it",
		Long: `rehearse proves that a backup can be restored. It restores the snapshot in a temporary server on the loopback
interface, and checks that this server can be unsealed and has the cluster ID that the manifest states. If you name a
folder, it uses the newest backup there.

The test changes nothing outside itself. The server stays a standby, so it connects to nothing but its seal. To read
the secret of --canary, it becomes active in a network and a file system of its own, which requires Linux with user
namespaces. The server and its storage are removed at the end.

--exec opens the backup in that isolated server, runs a shell command in which vault or bao reads from it, and closes
it. Only your account can reach the server. With enough key shares, the command has a root token of that server.
--timeout does not limit the command, and no result is saved. See "imagebuild help recover-secret".

The directory of a cluster supplies the newest backup in DIR/backups, its key, the server, the seal and your key share,
and the nodes learn the result. Without DIR, --server is required. If OpenBao has the seal as a plugin, the server gets
it from DIR, or from the image of --image.

The test restores in the same way as "imagebuild snapshot restore", and the server has the request limits of a
node. If you name the nodes' image with --image and the size of their data partition with --data-size, the restore test
also fails if the backup would not fit on a node. With --node-config, it fails if OpenBao could not become active,
because that node.hcl declares an audit device differently than the backup has stored it.

The result is saved beside the backup as BACKUP.restored.json, and the agent of the active node exports it as a
metric. --format json prints the same document. The exit status is 1 if the backup could not be restored. If the
restore test fails for any other reason, such as a full disk on this computer, no result is saved.

With auto-unseal, the test fails unless the seal decrypts the data. With a Shamir seal, too few shares are no failure if
you use DIR, --share, --share-dir or --passive: the result then says that the server has stayed sealed, and the exit
status is 0. --share and --share-dir take encrypted key shares, and check that the restored data requires them.`,
		Example: `  imagebuild snapshot rehearse prod
  imagebuild snapshot rehearse prod --share-dir prod/keys/shares --share-identity a.txt --share-identity b.txt --exec bash
  imagebuild snapshot rehearse /srv/backup --identity key.txt --server /usr/bin/vault --config seal.hcl
  imagebuild snapshot rehearse /srv/backup --identity key.txt --server /usr/bin/vault --share-dir shares
  imagebuild snapshot rehearse prod.20261122T203000Z.0a1b2c3d.snap.age --identity key.txt --server /usr/bin/vault \
      --config seal.hcl --canary kv/canary --canary-token token.txt`,
		Args: func(c *cobra.Command, args []string) error {
			err := f.check(c)
			if !namesOneArchive(c, args) {
				err = errors.Join(err, fmt.Errorf("want one file or directory, got %d", len(args)))
			}
			if err != nil {
				return &usageError{c.CommandPath(), err}
			}
			return nil
		},
		RunE: f.run,
	}
	backupIdentityFlag(c)
	c.Flags().StringVar(&f.server, "server", "", "the vault or bao `PROGRAM` to run, in the cluster's version or a newer one")
	c.Flags().StringVar(&f.config, "config", "", "HCL `FILE` with the cluster's seal stanza; leave it out for a Shamir seal")
	c.Flags().StringVar(&f.unsealKeys, "unseal-keys", "", "`FILE` with the unseal keys of a Shamir seal, or recovery keys for --exec, one per line")
	c.Flags().StringVar(&f.command, "exec", "", "open the backup for the shell `COMMAND`, such as bash or 'vault kv get secret/db'")
	c.Flags().StringVar(&f.canary, "canary", "", "`PATH` of a secret that must exist, such as kv/canary")
	c.Flags().StringVar(&f.tokenFile, "canary-token", "", "`FILE` with a token that may read the secret of --canary")
	c.Flags().StringVar(&f.directory, "scratch", "", "`DIR` for the server's storage, best on a tmpfs (default $TMPDIR or /tmp)")
	c.Flags().StringVar(&f.image, "image", "", "use the request limits and the seal's plugin of the image in `DIR` (default: the limits that this version bakes)")
	c.Flags().StringVar(&f.nodeConfig, "node-config", "", "compare the audit blocks of the node.hcl in `FILE` with the backup; requires --image")
	c.Flags().StringVar(&f.dataSize, "data-size", "", "`SIZE` of the data partition of a new node, such as 20GB")
	c.Flags().BoolVar(&f.passive, "passive", false, "accept that a Shamir seal stays sealed for lack of shares; every test is passive")
	f.shares.register(c)
	commandline.Timeout(c, &f.within, 15*time.Minute, "give up on the restore test after this `TIME`")
	f.format = formatFlag(c, textOrJSON)
	return onCluster(c, clusterUse{arguments: "[FILE | FOLDER]", fallback: func(args []string) fallback {
		if len(args) > 0 && f.server != "" {
			return toFiles
		}
		return noFallback
	}})
}

func (f *rehearseFlags) check(c *cobra.Command) error {
	var wrong []error
	if f.server == "" && clusterOf(c).dir == "" {
		wrong = append(wrong, errors.New("--server is required"))
	}
	if (f.canary == "") != (f.tokenFile == "") {
		wrong = append(wrong, errors.New("--canary and --canary-token require each other"))
	}
	if c.Flags().Changed("exec") && strings.TrimSpace(f.command) == "" {
		wrong = append(wrong, errors.New("--exec requires a command, such as bash"))
	}
	if f.command != "" && (f.canary != "" || flagValue(c, "format") == commandline.JSON) {
		wrong = append(wrong, errors.New("--exec has no result, so it excludes --canary and --format json"))
	}
	if len(f.shares.identities) > 0 && !f.shares.given() {
		wrong = append(wrong, errors.New("--share-identity requires --share or --share-dir"))
	}
	if f.nodeConfig != "" && f.image == "" {
		wrong = append(wrong, errors.New("--node-config requires --image"))
	}
	if f.within <= 0 {
		wrong = append(wrong, errors.New("--timeout must be positive"))
	}
	if _, err := f.room(); err != nil {
		wrong = append(wrong, err)
	}
	return errors.Join(wrong...)
}

// room parses --data-size. It returns 0 without the flag.
func (f *rehearseFlags) room() (int64, error) {
	if f.dataSize == "" {
		return 0, nil
	}
	size, err := parseutil.ParseCapacityString(f.dataSize)
	if err != nil || size < 1<<20 || size > math.MaxInt64 {
		return 0, fmt.Errorf("--data-size: %q is not the size of a partition, such as 20GB or 512MiB", f.dataSize)
	}
	return int64(size), nil
}

// node describes the nodes whose limits apply.
func (f *rehearseFlags) node() (n rehearse.Node, err error) {
	if n.Room, err = f.room(); err != nil || f.image == "" {
		return n, err
	}
	n.Parameters, err = rehearse.ImageParameters(f.image)
	return n, err
}

// declaredAudit returns the audit devices that a node declares with the file of --node-config.
func (f *rehearseFlags) declaredAudit(c *cobra.Command) (auditdevice.Table, error) {
	if f.nodeConfig == "" {
		return nil, nil
	}
	baked, _, err := bakedImage(f.image)
	if err != nil {
		return nil, err
	}
	baked.Past = []validate.Phase{validate.Bootstrap} // a restore needs none
	checked, err := checkNodeFile(c.InOrStdin(), f.nodeConfig, baked)
	if err != nil {
		return nil, err
	}
	if !checked.Valid {
		printFindings(c, checked)
		return nil, fmt.Errorf("found %s in --node-config", page.Plural(len(checked.Mistakes), "mistake", "mistakes"))
	}
	return render.DeclaredAudit(baked.Server, checked.Config.Audit), nil
}

// maxSecrets is more than the size of any file with unseal keys, a token, or a seal stanza.
const maxSecrets = 64 << 10

func (f *rehearseFlags) run(c *cobra.Command, args []string) error {
	path, err := archiveOf(c, args)
	if err != nil {
		return err
	}
	path, err = rehearse.FindArchive(path)
	if err != nil {
		return err
	}
	progress := c.Println
	if *f.format == commandline.JSON || f.command != "" {
		progress = c.PrintErrln
	}
	o := rehearse.Options{Archive: path, Program: f.server, Canary: f.canary, Directory: f.directory, Timeout: f.within, Now: time.Now,
		Print: func(line string) { progress(page.Printable(line)) }}
	if f.command != "" {
		o.Command = &rehearse.Command{Line: f.command, Stdin: c.InOrStdin(), Stdout: c.OutOrStdout(), Stderr: c.ErrOrStderr()}
	}
	if o.Node, err = f.node(); err != nil {
		return err
	}
	if f.image != "" {
		o.SealPlugins = rehearse.PluginsOfImage(f.image)
	}
	if o.Node.Audit, err = f.declaredAudit(c); err != nil {
		return err
	}
	o.Identities, err = backupIdentities(c)
	if err != nil {
		return err
	}
	config, err := readSmall(f.config)
	if err != nil {
		return err
	}
	o.Config = string(config)
	keys, err := readSmall(f.unsealKeys)
	if err != nil {
		return err
	}
	if o.UnsealKeys, err = rehearse.ParseUnsealKeys(keys); err != nil {
		return fmt.Errorf("%s: %w", f.unsealKeys, err)
	}
	token, err := readSmall(f.tokenFile)
	if err != nil {
		return err
	}
	if token, err = text.Line(token); err != nil {
		return fmt.Errorf("%s: %w", f.tokenFile, err)
	}
	o.Token = reference.NewSecret(bytes.TrimSpace(token))
	o.MayStaySealed = f.passive || f.shares.given() || clusterOf(c).dir != ""
	if f.shares.given() {
		envelopes, err := f.shares.read(c)
		if err != nil {
			return err
		}
		defer envelopes.Close()
		o.Shares = envelopes.Shares
	}
	// The server inherits it: a core dump of an unsealed server has its keys.
	if err := disableCoreDumps(); err != nil {
		return fmt.Errorf("disable core dumps: %w", err)
	}
	result, err := runRehearsal(c, o)
	if result.At.IsZero() {
		return err
	}
	if *f.format == commandline.JSON {
		err = errors.Join(err, commandline.WriteJSON(c.OutOrStdout(), result))
	}
	return err
}

// runRehearsal adds what the directory of a cluster supplies, and saves the result.
func runRehearsal(c *cobra.Command, o rehearse.Options) (result snapshot.Rehearsal, err error) {
	cluster := clusterOf(c)
	r := &clusterdir.Run{Dir: cluster.dir, Say: o.Print}
	hasOpenedDirectory := cluster.run != nil
	if hasOpenedDirectory {
		r, err = cluster.openPlatform()
		if err != nil {
			return result, err
		}
	}
	if o.Program == "" {
		o.Program, err = bake.Server(c.Context(), r)
		if err != nil {
			return result, err
		}
	}
	if o.SealPlugins == nil && cluster.dir != "" {
		o.SealPlugins = bake.SealPlugins(r)
	}
	if !hasOpenedDirectory {
		result, err = rehearse.Run(c.Context(), o)
		return result, errors.Join(err, rehearse.Save(c.Context(), o.Archive, result))
	}
	if o.Command != nil { // The nodes have no part in it.
		return backups.Rehearse(c.Context(), r, clusterdir.View{}, o)
	}
	v, err := r.Observe(c.Context())
	if err != nil {
		r.Say("warning: the nodes will not learn the result: " + hints.Render(err))
	}
	return backups.Rehearse(c.Context(), r, v, o)
}

// readSmall reads a text file of limited size. Without a path it returns nothing.
func readSmall(path string) ([]byte, error) {
	if path == "" {
		return nil, nil
	}
	b, err := keyfile.ReadUpTo(path, maxSecrets)
	if err != nil {
		return nil, err
	}
	if b, err = text.UTF8(b); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return b, nil
}
