package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

// AuditSources returns the places that can have entries. A place that cannot be reached is noted in the result, and costs a
// few seconds.
func AuditSources(ctx context.Context, r *clusterdir.Run) (auditfetch.Sources, error) {
	record, err := r.Dir.Record()
	if err != nil {
		return auditfetch.Sources{}, err
	}
	s := auditfetch.Sources{All: []auditfetch.Source{localAudit(r)}, Keep: auditRetention(ctx, r)}
	var v clusterdir.View
	if !record.Teardown.Finished {
		v, err = r.Observe(ctx)
	}
	retired, _ := retirements(ctx, r, record, v) // The search reports a store that it cannot list.
	record.Audit = record.Audit.With(retired...)
	for _, stream := range record.Audit {
		s.Heads = append(s.Heads, stream.Head)
	}
	s.Family = record.FamilyIn(v)
	for _, machine := range absencesIn(r.Dir, record, v) {
		s.Absences = append(s.Absences, machine.Absence)
	}
	shouldHaveNodes := record.ClusterID != "" && !record.Teardown.Finished
	isOff := len(v.Nodes) == 0 && shouldHaveNodes
	if err != nil || isOff && !namesAllNodes(record.Audit, r.Provider.Cluster().Size) {
		s.Absences = append(s.Absences, auditfetch.Unasked("the cluster", cmp.Or(err, errors.New("no machine is running"))))
	}
	if err := addAuditStores(ctx, r, v, &s); err != nil {
		s.Unreadable = fmt.Errorf("cannot read the object store: %w", err)
	}
	s.Unreadable = errors.Join(s.Unreadable, r.Dir.CheckBackups())
	s.AddOutboxesOf(ctx, clusterdir.Statuses(v.Nodes))
	return s, ctx.Err()
}

// RecordedLosses returns the machines that the directory knows to have gone without handing out their last entries.
func RecordedLosses(dir clusterdir.Directory) ([]auditfetch.Absence, error) {
	record, err := dir.Record()
	var losses []auditfetch.Absence
	for _, machine := range absencesIn(dir, record, clusterdir.View{}) {
		if machine.isLoss() {
			losses = append(losses, machine.Absence)
		}
	}
	return losses, err
}

// namesAllNodes is false if a node has joined since the last up. The platform names none while the whole cluster is off.
func namesAllNodes(streams clusterdir.AuditStreams, size int) bool {
	hosts := map[string]bool{}
	for _, stream := range streams {
		if !stream.HasEnded() && !stream.Former {
			hosts[stream.Host] = true
		}
	}
	return len(hosts) >= max(size, 1)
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
