package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/restore"
)

type fetchFlags struct {
	nodeTarget
	nodeConfig, ca    string
	fromStore, newest bool
	format            *string

	asked  []*nodeclient.Node // empty if the stores are read directly
	family *lineage.Family    // nil: any lineage may be the cluster's
	// copyAudit reads the places in which the archives were listed. It is nil if none could be opened.
	copyAudit func(*auditfetch.Copier) error
}

func newSnapshotFetchCommand() *cobra.Command {
	var f fetchFlags
	c := &cobra.Command{
		Use:   "fetch DIRECTORY",
		Short: "Copy the encrypted backups and the audit log to this machine",
		Long: `fetch copies the backups that a directory lacks, with their manifests, and the pieces of the audit log. It asks all
members, which read their own sinks, so it requires the role fetcher or admin but no credentials of a store. A file
appears only when it matches its checksum. The command asks nothing, and prints only what is new, so it suits a daily
job. At the end it tells the nodes what it has copied, and about the latest restore test in the directory.

The copies go to FOLDER, or else to DIR/backups, and get that folder's group and permissions. In DIR/backups, the command
also deletes what the retention of the cluster does not keep, except with --newest or --from-store. It deletes nothing
in another folder. It refuses a shared folder that is not mounted.

When the cluster is lost, read its object stores directly: pass --from-store with the cluster's directory, or else
--node-config with the credentials that "imagebuild snapshot list" describes.

The exit status is 1 if a node, a sink, a backup or a piece has failed, or if there is no backup. The rest is still
copied.`,
		Example: `  imagebuild snapshot fetch prod
  imagebuild snapshot fetch prod --from-store --newest
  imagebuild snapshot fetch /srv/backup --context prod`,
		Args: folderOrDirectory,
		RunE: f.run,
	}
	f.register(c)
	c.Flags().BoolVar(&f.newest, "newest", false, "copy only the newest backup, and no audit log")
	c.Flags().BoolVar(&f.fromStore, "from-store", false, "read the object stores of the cluster's directory, and ask no node")
	c.Flags().StringVar(&f.nodeConfig, "node-config", "", "read the object stores of the node.hcl in `FILE`, and ask no node")
	c.Flags().StringVar(&f.ca, "ca", "", "with --from-store or --node-config, also trust the CA certificates in `FILE`")
	f.format = formatFlag(c, textOrJSON)
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		return f.check(clusterOf(c).dir != "")
	})
	return onCluster(c, clusterUse{arguments: "[FOLDER]", fallback: f.fallback})
}

func (f *fetchFlags) fallback(args []string) fallback {
	switch {
	case len(args) == 0 || f.fromStore:
		return noFallback
	case f.nodeConfig != "":
		return toFiles
	}
	return toContext
}

// folderOrDirectory requires one folder, unless the directory of a cluster supplies it.
func folderOrDirectory(c *cobra.Command, args []string) error {
	if len(args) == 0 && clusterOf(c).dir != "" {
		return nil
	}
	return oneDirectory(c, args)
}

func (f *fetchFlags) check(ofCluster bool) error {
	selectsNodes := f.named != nil || f.context != "" || f.acceptExpired
	switch {
	case f.fromStore && f.nodeConfig != "":
		return errors.New("--from-store and --node-config are mutually exclusive")
	case f.fromStore && !ofCluster:
		return errors.New("--from-store requires a directory that imagebuild init has written; otherwise pass --node-config")
	case f.ca != "" && f.nodeConfig == "" && !f.fromStore:
		return errors.New("--ca requires --node-config or --from-store")
	case selectsNodes && (f.fromStore || f.nodeConfig != ""):
		return errors.New("--node, --context and --accept-expired apply neither to --from-store nor to --node-config")
	}
	return nil
}

func (f *fetchFlags) run(c *cobra.Command, args []string) error {
	dir := clusterOf(c).dir
	directory := argumentOr(args, dir.Path(backups.CopiesDir))
	if err := checkFolder(dir, directory); err != nil {
		return err
	}
	if closed := snapshot.Copies(directory).OpenToTeam(); len(closed) > 0 {
		printErrLine(c, "warning: "+page.Printable(backups.DescribeClosed(directory, closed)))
	}
	offers, unlisted := f.list(c)
	if f.copyAudit == nil {
		return unlisted
	}
	expiry := f.planExpiry(c, directory)
	fetched, err := f.copyArchives(c, expiry.Unexpired(c.Context(), offers), unlisted, directory)
	audit := &auditfetch.Copier{Folder: directory, Expired: expiry.ExpiredPieces(c.Context()),
		CheckFolder: func() error { return checkFolder(dir, directory) }}
	if !f.newest {
		err = errors.Join(err, f.copyAudit(audit))
	}
	expired, undeleted := expiry.Apply(c.Context()) // Also after a failure, which may be a full disk.
	err = errors.Join(err, undeleted)
	if err != nil && len(offers) == 0 && audit.Pieces == 0 && expired == (backups.Expired{}) {
		return err
	}
	return errors.Join(err, f.print(c, directory, fetched, audit, expired))
}

// checkFolder refuses a shared folder that is not mounted. Without a directory, the folder may still lie in one.
func checkFolder(dir clusterdir.Directory, folder string) error {
	if around := filepath.Dir(filepath.Clean(folder)); dir == "" && clusterdir.Is(around) {
		dir = clusterdir.Directory(around)
	}
	if dir != "" && dir.IsBackupsDir(folder) {
		return dir.CheckBackups()
	}
	return snapshot.Copies(folder).CheckPath()
}

// planExpiry returns nil if nothing is to expire.
func (f *fetchFlags) planExpiry(c *cobra.Command, directory string) *backups.Expiry {
	k := clusterOf(c)
	if k.dir == "" || !k.dir.IsBackupsDir(directory) || len(f.asked) == 0 || f.newest {
		return nil
	}
	var expiry *backups.Expiry
	r, err := k.openPlatform()
	if err == nil {
		expiry, err = backups.PlanExpiry(c.Context(), r)
	}
	if err != nil {
		printErrLine(c, "warning: nothing expires in "+directory+": "+page.PrintableLines(hints.Render(err)))
	}
	return expiry
}

func (f *fetchFlags) copyArchives(c *cobra.Command, offers backupfetch.Offers, unlisted error, directory string) ([]backupfetch.Copy, error) {
	if len(offers) == 0 && unlisted != nil {
		return []backupfetch.Copy{}, unlisted
	}
	if f.newest {
		offers = f.selectNewest(c, offers)
	}
	fetched, err := offers.Fetch(c.Context(), directory)
	if unmounted := checkFolder(clusterOf(c).dir, directory); unmounted != nil { // A long download may outlast the mount.
		return []backupfetch.Copy{}, errors.Join(unlisted, err, unmounted)
	}
	isOwn := func(c backupfetch.Copy) bool { return f.family == nil || c.Manifest.Lineage == f.family.Own }
	if newest := slices.IndexFunc(fetched, isOwn); newest >= 0 {
		if err := backupfetch.Report(c.Context(), f.asked, directory, fetched[newest].Manifest); err != nil {
			printErrLine(c, "warning: "+page.PrintableLines(hints.Render(err)))
		}
	}
	return fetched, errors.Join(unlisted, err)
}

// selectNewest says so if the dates alone would have chosen another backup, or if it cannot choose.
func (f *fetchFlags) selectNewest(c *cobra.Command, offers backupfetch.Offers) backupfetch.Offers {
	warn := func(sentence string) {
		if sentence != "" {
			printErrLine(c, "warning: "+page.Printable(sentence))
		}
	}
	if f.family == nil {
		candidates := offers.Candidates()
		if doubt := candidates.Doubt(); doubt != "" {
			warn(doubt + ". The newest backup of each lineage is copied: see imagebuild help lineage")
		}
		return candidates
	}
	newest := offers.ChosenBy(f.family).Newest()
	var taken time.Time
	if len(newest) > 0 {
		taken = newest[0].Taken
	}
	warn(offers.PassedOver(f.family, taken))
	return newest
}

func (f *fetchFlags) list(c *cobra.Command) (backupfetch.Offers, error) {
	switch {
	case f.nodeConfig != "":
		return f.inStores(c)
	case f.fromStore:
		return f.inStoresOfDirectory(c)
	}
	return f.onNodes(c)
}

func (f *fetchFlags) inStoresOfDirectory(c *cobra.Command) (backupfetch.Offers, error) {
	user, err := storeUser(f.ca)
	if err != nil {
		return nil, err
	}
	r, err := clusterOf(c).openPlatform()
	if err != nil {
		return nil, err
	}
	r.StoreCAs = user.CAs
	record, err := r.Dir.Record()
	if err != nil {
		return nil, err
	}
	f.family = record.Family()
	if _, err := stores.Open(c.Context(), r); err != nil {
		return nil, err
	}
	f.copyAudit = func(into *auditfetch.Copier) error { return backups.CopyAuditFromStores(c.Context(), r, into) }
	return backups.InStores(c.Context(), r)
}

func (f *fetchFlags) onNodes(c *cobra.Command) (backupfetch.Offers, error) {
	const fromStore = "if the cluster is lost, and had an object store, pass --from-store"
	statuses, err := f.statuses(c)
	if err != nil && clusterOf(c).dir != "" {
		return nil, hints.With(err, fromStore)
	}
	if err != nil {
		return nil, err
	}
	for _, s := range statuses {
		if s.Err == nil {
			f.asked = append(f.asked, s.Node)
		}
	}
	unreachable := failedNodes(statuses)
	if len(f.asked) == 0 && clusterOf(c).dir != "" {
		return nil, hints.With(errors.Join(unreachable, errors.New("no node answers")), fromStore)
	}
	if err := checkMayFetch(c, statuses); err != nil {
		return nil, err
	}
	f.copyAudit = func(into *auditfetch.Copier) error { return into.FromNodes(c.Context(), statuses) }
	f.family = backupfetch.FamilyOf(statuses)
	if dir := clusterOf(c).dir; dir != "" && f.family == nil {
		record, _ := dir.Record() // Without it, all lineages are copied.
		f.family = record.Family()
	}
	offers, err := backupfetch.OnNodes(c.Context(), f.asked)
	offers = offers.Select(func(o backupfetch.ArchiveRef) bool { return !o.InStore || !f.family.Excludes(o.Lineage) })
	return offers, errors.Join(unreachable, err)
}

// checkMayFetch returns one error if the nodes would refuse each request. They report any other failure themselves.
func checkMayFetch(c *cobra.Command, statuses auditfetch.Statuses) error {
	for _, s := range statuses {
		if s.Err != nil {
			continue
		}
		hello, err := s.Node.Hello(c.Context())
		if err != nil || hello.Client.Role.Includes(operator.Fetcher) {
			return nil
		}
		return notAFetcher(clusterOf(c), hello.Client)
	}
	return nil
}

// notAFetcher prefers the directory's word, because a provisioner is a reader to the nodes.
func notAFetcher(k *connection, client operator.Client) error {
	hint := "use a certificate with one of those roles"
	if k.access != nil {
		client.Name, client.Role = k.access.Person()
		hint = "name the private key of a fetcher or an admin with --identity"
	}
	return hints.With(fmt.Errorf("this command requires the role fetcher or admin, and %s has the role %s", client.Name, client.Role), hint)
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
	f.copyAudit = func(into *auditfetch.Copier) error { return into.FromSinks(c.Context(), blocks, user) }
	return backupfetch.InStores(c.Context(), blocks, user)
}

func (f *fetchFlags) print(c *cobra.Command, directory string, fetched []backupfetch.Copy, audit *auditfetch.Copier, expired backups.Expired) error {
	if *f.format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(),
			map[string]any{"schema": "strongroom.snapshot-fetch/v1", "directory": directory, "archives": fetched,
				"audit": map[string]any{"new_pieces": audit.Pieces, "new_bytes": audit.Bytes}, "expired": expired})
	}
	rows := [][]string{{"BACKUP", "SIZE", "FROM"}}
	for _, added := range backupfetch.New(fetched) {
		rows = append(rows, []string{added.Manifest.Archive, restore.Size(added.Manifest.Encrypted.Size), added.From})
	}
	if len(rows) > 1 {
		if err := printNodeTable(c, c.OutOrStdout(), rows); err != nil {
			return err
		}
	}
	var summary string
	if audit.Pieces > 0 {
		summary = fmt.Sprintf("Copied %s of the audit log (%s).\n", page.Plural(audit.Pieces, "piece", "pieces"), restore.Size(audit.Bytes))
	}
	if expired != (backups.Expired{}) {
		summary += fmt.Sprintf("Deleted %s and %s of the audit log, which have expired.\n",
			page.Plural(expired.Backups, "backup", "backups"), page.Plural(expired.Pieces, "piece", "pieces"))
	}
	_, err := fmt.Fprint(c.OutOrStdout(), summary)
	return err
}
