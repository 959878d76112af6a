package auditfetch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Sources are the places in which a search finds the pieces of a cluster.
type Sources struct {
	All []Source // the cheapest first
	// Heads are pieces that are known to have been written.
	Heads []audittrail.Piece
	// Family selects the pieces of the cluster and of its ancestors. It is nil if all count.
	Family *lineage.Family
	// Keep is for how long the stores keep a piece. It is zero if that is unknown.
	Keep time.Duration
	// Absences are those of the machines that may have entries which no source has.
	Absences []Absence
	// Unreadable is why a store is not among the sources.
	Unreadable error
}

// Statuses are the answers of a cluster's nodes.
type Statuses = []nodeclient.Outcome[operator.NodeStatus]

// SourcesOf has the nodes seal their entries, and returns their object stores and their outboxes.
func SourcesOf(ctx context.Context, statuses Statuses) Sources {
	s := Sources{Family: backupfetch.FamilyOf(statuses)}
	for _, o := range statuses {
		if a, isAbsent := AbsenceOf(o); isAbsent {
			s.Absences = append(s.Absences, a)
		}
	}
	s.AddStoresOf(statuses, nil)
	s.AddOutboxesOf(ctx, statuses)
	return s
}

// AddStoresOf adds each object store through a node that uses it, except for the stores with some names.
func (s *Sources) AddStoresOf(statuses Statuses, except []string) {
	for _, store := range storesOf(statuses) {
		if !slices.Contains(except, store.Sink) {
			s.All = append(s.All, store)
		}
	}
}

// AddOutboxesOf has the nodes seal their entries, and adds their outboxes and their heads. It adds an absence for a node that
// fails to do so, and leaves [AbsenceOf] to the caller.
func (s *Sources) AddOutboxesOf(ctx context.Context, statuses Statuses) {
	keepers := keepersOf(statuses)
	for i, sealed := range sealAll(ctx, keepers) {
		audit := sealed.Result
		if sealed.Err != nil {
			audit = *keepers[i].Result.Audit
		}
		if _, isKnown := AbsenceOf(keepers[i]); sealed.Err != nil && !isKnown {
			a := Absence{Node: sealed.Node.Address, Reason: cannotSeal(operator.ErrorOf(sealed.Err).Message)}
			a.Add(audit.Heads...)
			s.Absences = append(s.Absences, a)
		}
		s.Heads = append(s.Heads, audit.Heads...)
		s.All = append(s.All, Remote{Node: sealed.Node})
	}
}

func hasOutbox(status operator.NodeStatus) bool { return status.Audit != nil && !status.IsLocked() }

// keepersOf returns the answers of the nodes that have an outbox.
func keepersOf(statuses Statuses) Statuses {
	return slices.DeleteFunc(slices.Clone(statuses), func(o nodeclient.Outcome[operator.NodeStatus]) bool {
		return o.Err != nil || !hasOutbox(o.Result)
	})
}

// sealAll returns the reported status of a node that no longer seals its entries.
func sealAll(ctx context.Context, keepers Statuses) []nodeclient.Outcome[operator.AuditStatus] {
	var nodes []*nodeclient.Node
	for _, o := range keepers {
		nodes = append(nodes, o.Node)
	}
	return nodeclient.Each(ctx, nodes, func(ctx context.Context, n *nodeclient.Node) (operator.AuditStatus, error) {
		reported := keepers[slices.Index(nodes, n)].Result.Audit
		if !reported.Sealing {
			return *reported, nil
		}
		return Seal(ctx, n, false)
	})
}

// storesOf returns each object store once, behind a node whose uploads work if there is one.
func storesOf(statuses Statuses) []Remote {
	var stores []Remote
	for _, o := range keepersOf(statuses) {
		for _, store := range o.Result.Audit.Stores {
			i := slices.IndexFunc(stores, func(known Remote) bool { return known.Sink == store.Name })
			switch {
			case i < 0:
				stores = append(stores, Remote{Node: o.Node, Sink: store.Name})
			case store.Error == "":
				stores[i].Node = o.Node
			}
		}
	}
	return stores
}

// WhyNone completes "it hands out no audit log, because" for a node without an outbox.
func WhyNone(status operator.NodeStatus) string {
	switch {
	case status.IsLocked():
		return "its disk is locked"
	case status.ConfigDigest == "":
		return "it has no valid node.hcl"
	}
	return "its node.hcl has no snapshot block"
}

// FromNodes copies all pieces that the nodes which have answered can reach, with the entries that they have just written.
func (c *Copier) FromNodes(ctx context.Context, statuses Statuses) error {
	var errs []error
	keepers := keepersOf(statuses)
	// The outboxes come first, because a piece moves from there to a store.
	for i, sealed := range sealAll(ctx, keepers) {
		if sealed.Err != nil {
			errs = append(errs, fmt.Errorf("seal the audit log of %s: %w", sealed.Node.Address, sealed.Err))
		}
		_, err := c.FromOutbox(ctx, sealed.Node, keepers[i].Result.Cluster, time.Time{})
		errs = append(errs, err)
	}
	for _, store := range storesOf(statuses) {
		i := slices.IndexFunc(keepers, func(o nodeclient.Outcome[operator.NodeStatus]) bool { return o.Node == store.Node })
		errs = append(errs, c.FromStore(ctx, store, keepers[i].Result.Cluster))
	}
	return errors.Join(errs...)
}
