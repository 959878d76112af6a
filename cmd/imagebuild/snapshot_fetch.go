package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/restore"
)

type fetchFlags struct {
	nodeTarget
	identity, nodeConfig, ca string
	fromStore, newest        bool
	format                   *string

	asked []*nodeclient.Node // empty if the stores are read directly
}

func newSnapshotFetchCommand() *cobra.Command {
	var f fetchFlags
	c := &cobra.Command{
		Use:   "fetch DIRECTORY",
		Short: "Copy the encrypted backups to this machine",
		Long: `fetch copies the archives that a directory lacks, with their manifests. It asks all members, which read their own sinks,
so it requires the role admin but no credentials of a store. An archive appears only when it matches its manifest. The
command deletes nothing, asks nothing, and prints only what is new, so it suits a daily job. At the end it tells the
nodes about the newest copy and the latest rehearsal in the directory.

If DIRECTORY was written by "imagebuild init", the copies go to DIRECTORY/backups. For any other directory, the command
uses the context of "imagebuild node".

When the cluster is lost, read its object stores directly: pass --from-store with the cluster's directory, or else
--node-config with the credentials that "imagebuild snapshot list" describes.

The exit status is 1 if a node, a sink or an archive has failed, or if there is no archive. The rest is still copied.`,
		Example: `  imagebuild snapshot fetch prod
  imagebuild snapshot fetch prod --from-store --newest
  imagebuild snapshot fetch /srv/backup --context prod`,
		Args: oneDirectory,
		RunE: func(c *cobra.Command, args []string) error { return f.run(c, args[0]) },
	}
	f.register(c)
	identityFlag(c, &f.identity)
	c.Flags().BoolVar(&f.newest, "newest", false, "copy only the newest archive")
	c.Flags().BoolVar(&f.fromStore, "from-store", false, "read the object stores of the cluster's directory, and ask no node")
	c.Flags().StringVar(&f.nodeConfig, "node-config", "", "read the object stores of the node.hcl in `FILE`, and ask no node")
	c.Flags().StringVar(&f.ca, "ca", "", "with --node-config, also trust the CA certificates in `FILE`")
	f.format = formatFlag(c, textOrJSON)
	return c
}

func (f *fetchFlags) check(ofCluster bool) error {
	selectsNodes := f.named != nil || f.context != "" || f.acceptExpired
	switch {
	case f.fromStore && f.nodeConfig != "":
		return errors.New("--from-store and --node-config are mutually exclusive")
	case f.fromStore && !ofCluster:
		return errors.New("--from-store requires a directory that imagebuild init has written; otherwise pass --node-config")
	case f.ca != "" && f.nodeConfig == "":
		return errors.New("--ca requires --node-config")
	case selectsNodes && (ofCluster || f.nodeConfig != ""):
		return errors.New("--node, --context and --accept-expired apply neither to the directory of a cluster nor to --node-config")
	}
	return nil
}

func (f *fetchFlags) run(c *cobra.Command, directory string) error {
	dir := clusterdir.Directory(directory)
	_, absent := os.Stat(dir.Path(clusterdir.BackupKey))
	ofCluster := absent == nil
	if err := f.check(ofCluster); err != nil {
		return &usageError{c.CommandPath(), err}
	}
	if ofCluster {
		directory = dir.Path(backups.CopiesDir)
	}
	var offers backupfetch.Offers
	var unlisted error
	switch {
	case f.nodeConfig != "":
		offers, unlisted = f.inStores(c)
	case ofCluster:
		offers, unlisted = f.ofCluster(c, dir)
	default:
		offers, unlisted = f.ofContext(c)
	}
	if len(offers) == 0 && unlisted != nil {
		return unlisted
	}
	if f.newest {
		offers = offers.Newest()
	}
	fetched, err := offers.Fetch(c.Context(), directory)
	if len(fetched) > 0 {
		if err := backupfetch.Report(c.Context(), f.asked, directory, fetched[0].Manifest); err != nil {
			printErrLine(c, "warning: "+page.PrintableLines(err.Error()))
		}
	}
	return errors.Join(unlisted, err, f.print(c, directory, fetched))
}

func (f *fetchFlags) ofContext(c *cobra.Command) (_ backupfetch.Offers, err error) {
	f.asked, err = f.nodes(c, operator.Archives)
	if err != nil {
		return nil, err
	}
	return backupfetch.OnNodes(c.Context(), f.asked)
}

func (f *fetchFlags) ofCluster(c *cobra.Command, dir clusterdir.Directory) (backupfetch.Offers, error) {
	person := roadFlags{identity: f.identity, contextFile: f.file}
	r, err := person.open(c, string(dir))
	if err != nil {
		return nil, err
	}
	if f.fromStore {
		return backups.InStores(c.Context(), r)
	}
	v, err := r.Observe(c.Context())
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, n := range v.Nodes {
		if !n.Answers() {
			errs = append(errs, fmt.Errorf("%s: %s", n.Name, n.NotReadyReason()))
		}
	}
	f.asked = clusterdir.Clients(v.Select(clusterdir.Node.Answers))
	if len(f.asked) == 0 {
		return nil, hints.With(errors.Join(append(errs, errors.New("no node answers"))...),
			"if the cluster is lost, and had an object store, pass --from-store")
	}
	offers, err := backupfetch.OnNodes(c.Context(), f.asked)
	return offers, errors.Join(append(errs, err)...)
}

func (f *fetchFlags) inStores(c *cobra.Command) (backupfetch.Offers, error) {
	blocks, err := objectStoresOf(c, f.nodeConfig)
	if err != nil {
		return nil, err
	}
	user, err := storeUser(f.ca)
	if err != nil {
		return nil, err
	}
	return backupfetch.InStores(c.Context(), blocks, user)
}

func (f *fetchFlags) print(c *cobra.Command, directory string, fetched []backupfetch.Copy) error {
	if *f.format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(),
			map[string]any{"schema": "strongroom.snapshot-fetch/v1", "directory": directory, "archives": fetched})
	}
	rows := [][]string{{"ARCHIVE", "SIZE", "FROM"}}
	for _, added := range backupfetch.New(fetched) {
		rows = append(rows, []string{added.Manifest.Archive, restore.Size(added.Manifest.Encrypted.Size), added.From})
	}
	if len(rows) == 1 {
		return nil
	}
	return printTable(c.OutOrStdout(), rows)
}
