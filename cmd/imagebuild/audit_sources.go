package main

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/auditsearch"
)

// newSearch opens the key before it asks any node.
func (f *auditFlags) newSearch(c *cobra.Command, args []string) (auditsearch.Search, error) {
	search := auditsearch.Search{Query: f.query}
	if clusterOf(c).dir == "" && flagValue(c, "identity") == "" {
		return search, &usageError{c.CommandPath(), errors.New("name a cluster's directory, or else the key of a backups' recipient with --identity")}
	}
	var err error
	search.Identities, err = backupIdentities(c)
	if err != nil {
		return search, err
	}
	sources, err := f.sources(c, args)
	search.Absences = sources.Absences
	search.IsFolder = len(args) > 0
	search.NodeName = commandline.NamesOf(c).Name
	search.Sources = sources.All
	search.Heads = sources.Heads
	search.Family = sources.Family
	search.Unreadable = sources.Unreadable
	search.KeptSince = time.Now().Add(-cmp.Or(sources.Keep, node.DefaultKeepAuditFor()))
	return search, err
}

func (f *auditFlags) sources(c *cobra.Command, args []string) (sources auditfetch.Sources, err error) {
	switch {
	case len(args) > 0:
		if dir := clusterOf(c).dir; dir != "" {
			sources.Unreadable = dir.CheckBackupsAt(args[0])
			sources.Absences, err = backups.RecordedLosses(dir)
			if err != nil {
				return sources, err
			}
		}
		sources.All, err = auditfetch.InFolder(c.Context(), args[0])
		if err == nil && len(sources.All) == 0 {
			err = cmp.Or(sources.Unreadable,
				hints.With(fmt.Errorf("%s contains no audit log", args[0]), "name the folder that imagebuild snapshot fetch has filled"))
		}
		if len(sources.All) > 1 {
			auditWarning(c, fmt.Sprintf("%s contains the logs of %d clusters, which are searched together.", args[0], len(sources.All)))
		}
		return sources, err
	case clusterOf(c).dir != "":
		r, err := clusterOf(c).openPlatform()
		if err != nil {
			return sources, hints.With(err, "to search only the copies on this computer, also name the folder "+clusterOf(c).dir.Path(backups.CopiesDir))
		}
		return backups.AuditSources(c.Context(), r)
	}
	statuses, err := f.statuses(c)
	if err != nil {
		return sources, err
	}
	sources = auditfetch.SourcesOf(c.Context(), statuses)
	if len(sources.All) == 0 {
		err = hints.With(errors.New("no node hands out an audit log"), "name the folder that imagebuild snapshot fetch has filled")
	}
	return sources, err
}
