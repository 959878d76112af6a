package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

// AuditSources returns the places that can have entries of a period. A zero time leaves that end open. A place that
// cannot be reached is noted in the result, and costs a few seconds.
func AuditSources(ctx context.Context, r *clusterdir.Run, since, until time.Time) (auditfetch.Sources, error) {
	record, err := r.Dir.Record()
	if err != nil {
		return auditfetch.Sources{}, err
	}
	s := auditfetch.Sources{All: []auditfetch.Source{localAudit(r)}, Keep: auditRetention(ctx, r)}
	for _, stream := range record.Audit {
		s.Heads = append(s.Heads, stream.Head)
		endsBefore := stream.End.Time.Before(since)
		beginsLater := !until.IsZero() && stream.Head.Last.After(until)
		if stream.End.How == clusterdir.AuditLost && !endsBefore && !beginsLater {
			warnOfLoss(&s, stream)
		}
	}
	var v clusterdir.View
	if !record.Teardown.Finished {
		v, err = r.Observe(ctx)
	}
	s.Family = record.FamilyIn(v)
	shouldHaveNodes := record.ClusterID != "" && !record.Teardown.Finished
	if len(v.Nodes) == 0 && (shouldHaveNodes || err != nil) {
		addUnlocated(&s, record.Audit, r.Provider.Cluster().Size, cmp.Or(err, errors.New("no machine is running")))
	}
	if err := addAuditStores(ctx, r, v, &s); err != nil {
		s.Unreadable = fmt.Errorf("cannot read the object store: %w", err)
	}
	for _, n := range v.Select(func(n clusterdir.Node) bool { return !n.Answers() }) {
		s.AddUnasked(n.Name, n.Err)
	}
	s.AddOutboxesOf(ctx, clusterdir.Statuses(v.Select(clusterdir.Node.Answers)))
	return s, ctx.Err()
}

func warnOfLoss(s *auditfetch.Sources, stream clusterdir.AuditStream) {
	affected := "any that it wrote"
	if !stream.Head.IsZero() {
		affected = "those after " + stream.Head.Last.Format(time.RFC3339)
	}
	s.Warn("%s was destroyed on %s without handing out its last entries, so %s may be incomplete.",
		stream.Node(), stream.End.Time.Format(time.DateOnly), affected)
}

// addUnlocated takes the nodes from the record, because the platform names none while the whole cluster is off.
func addUnlocated(s *auditfetch.Sources, streams clusterdir.AuditStreams, size int, reason error) {
	var nodes []string
	for _, stream := range streams {
		if !stream.HasEnded() && !slices.Contains(nodes, stream.Node()) {
			nodes = append(nodes, stream.Node())
			s.AddUnasked(stream.Node(), reason)
		}
	}
	// A node that has not served at the end of an up is not recorded.
	if len(nodes) == 0 || len(nodes) < size {
		s.Warn("The nodes cannot be asked, so their latest entries may be missing: %s", operator.ErrorOf(reason).Message)
	}
}

func localAudit(r *clusterdir.Run) audittrail.Store {
	return auditfetch.Local(r.Dir.Path(CopiesDir), r.Provider.Cluster().Name)
}

// auditRetention returns zero if node.hcl is not known.
func auditRetention(ctx context.Context, r *clusterdir.Run) time.Duration {
	content, _ := stores.NodeConfig(ctx, r) // The comparison of node.hcl reports the errors.
	block, _ := node.ParseSnapshot("node.hcl", content)
	if block == nil {
		return 0
	}
	return block.KeepAuditFor
}

// addAuditStores adds the object stores that this computer reaches, and the others behind a node. It returns an error if
// that leaves a store out.
func addAuditStores(ctx context.Context, r *clusterdir.Run, v clusterdir.View, s *auditfetch.Sources) error {
	reached, unreached := addDirectStores(ctx, r, s)
	before := len(s.All)
	if _, role := r.Access.Person(); role.Includes(operator.Fetcher) {
		s.AddStoresOf(clusterdir.Statuses(v.Nodes), reached)
	}
	nodesHelp := len(s.All) > before
	hasNoStore := errors.Is(unreached, stores.ErrNone) || errors.Is(unreached, stores.ErrUnknown)
	if nodesHelp || hasNoStore {
		return nil
	}
	return unreached
}

func addDirectStores(ctx context.Context, r *clusterdir.Run, s *auditfetch.Sources) (names []string, _ error) {
	all, err := stores.Open(ctx, r)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()
	var errs []error
	for _, store := range all {
		pieces := audittrail.In(store, r.Provider.Cluster().Name)
		if _, err := pieces.Months(ctx, time.Time{}); err != nil {
			errs = append(errs, fmt.Errorf("list %s: %w", store.Name(), err))
			continue
		}
		s.All = append(s.All, pieces)
		names = append(names, store.Name())
	}
	return names, errors.Join(errs...)
}
