package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/operate/auditsearch"
)

// newSearch opens the key and finds the sources.
func (f *auditFlags) newSearch(c *cobra.Command, args []string) (auditsearch.Search, error) {
	search := auditsearch.Search{Query: f.query, KeptSince: time.Now().AddDate(-1, 0, 0)}
	dir := clusterOf(c).dir
	if dir == "" && (len(args) == 0 || flagValue(c, "identity") == "") {
		return search, &usageError{c.CommandPath(), errors.New("name a cluster's directory, or a folder and the key of a recipient with --identity")}
	}
	var err error
	search.Identities, err = backupIdentities(c)
	if err != nil {
		return search, err
	}
	folder := snapshot.File{Directory: argumentOr(args, dir.Path(backups.CopiesDir))}
	clusters, err := folder.Folder(audittrail.Folder).Folders(c.Context())
	if err == nil && len(clusters) == 0 {
		err = hints.With(fmt.Errorf("%s contains no audit log", folder.Directory), "name the folder that imagebuild snapshot fetch has filled")
	}
	for _, cluster := range clusters {
		search.Sources = append(search.Sources, localPieces{audittrail.In(folder, cluster)})
	}
	return search, err
}

type localPieces struct{ audittrail.Store }

func (l localPieces) GetAll(ctx context.Context, pieces []audittrail.Piece, each func(audittrail.Piece, []byte, error) error) error {
	for _, p := range pieces {
		content, err := l.Get(ctx, p)
		if err := each(p, content, err); err != nil {
			return err
		}
	}
	return nil
}
