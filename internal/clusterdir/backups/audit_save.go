package backups

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/removal"
)

// This file saves the audit logs of machines that are destroyed, and records their streams in the directory.

// AuditSaver returns the means to save audit logs to [CopiesDir].
func AuditSaver(r *clusterdir.Run) *removal.Audit {
	return &removal.Audit{Folder: r.Dir.Path(CopiesDir), Risked: r.Options.NoBackup, Override: "run " + r.RepeatWith("--no-backup"),
		CheckFolder: r.Dir.CheckBackups, Record: auditRecord{r}, Say: r.Say}
}

type auditRecord struct{ *clusterdir.Run }

func (r auditRecord) end(how string) clusterdir.AuditEnd {
	person, _ := r.Access.Person()
	return clusterdir.AuditEnd{How: how, By: person, Time: time.Now().UTC().Truncate(time.Second)}
}

func (r auditRecord) Saved(host string, heads []audittrail.Piece, place string) error {
	end := r.end(clusterdir.AuditSaved)
	end.InFolder = place == r.Dir.Path(CopiesDir)
	return r.Dir.UpdateRecord(func(record *clusterdir.Record) {
		for _, head := range heads {
			record.Audit = record.Audit.With(clusterdir.AuditStream{Head: head, Host: host, End: end})
		}
		// The streams, if any, say what became of the entries of a former standby.
		isStandby := func(s clusterdir.AuditStream) bool { return s.Host == host && s.Head.IsZero() }
		record.Audit = record.Audit.WithEnd(r.end(clusterdir.AuditSaved), isStandby)
	})
}

func (r auditRecord) Lost(host string) error {
	record, err := r.Dir.Record()
	isOpen := func(s clusterdir.AuditStream) bool { return s.Host == host && endOf(record, s).IsZero() }
	if err != nil || !slices.ContainsFunc(record.Audit, isOpen) {
		return err
	}
	end := r.end(clusterdir.AuditLost)
	return r.Dir.UpdateRecord(func(record *clusterdir.Record) { record.Audit = record.Audit.WithEnd(end, isOpen) })
}

func sealsAudit(n clusterdir.Node) bool { return keepsAudit(n) && n.Status.Audit.Sealing }

// HasUnrecordedAuditLog reports whether a node could be lost without a trace in the record.
func HasUnrecordedAuditLog(record clusterdir.Record, v clusterdir.View) bool {
	return slices.ContainsFunc(v.Select(sealsAudit), func(n clusterdir.Node) bool {
		return !slices.ContainsFunc(record.Audit, func(s clusterdir.AuditStream) bool { return !s.HasEnded() && holds(n, s) })
	})
}

// RecordAuditHeads has the nodes seal their entries, and records their heads. A sealed server is included, because it may
// serve before the next run. A node that fails is left out, because status reports that.
func RecordAuditHeads(ctx context.Context, r *clusterdir.Run, v clusterdir.View) error {
	nodes := v.Select(sealsAudit)
	seal := func(ctx context.Context, n *nodeclient.Node) (operator.AuditStatus, error) {
		return auditfetch.Seal(ctx, n, false)
	}
	var news []clusterdir.AuditStream
	var withStreams []clusterdir.Node
	for i, sealed := range nodeclient.Each(ctx, clusterdir.Clients(nodes), seal) {
		if sealed.Err != nil {
			continue
		}
		stream := clusterdir.AuditStream{Host: nodes[i].Host(), Seen: nodes[i].Status.Time.UTC().Truncate(time.Second)}
		for _, head := range sealed.Result.Heads {
			stream.Head = head
			news = append(news, stream)
		}
		if len(sealed.Result.Heads) == 0 {
			stream.Standby = clusterdir.AuditStandby{Name: nodes[i].Name, NodeID: nodes[i].Status.NodeID}
			news = append(news, stream)
		} else {
			withStreams = append(withStreams, nodes[i])
		}
	}
	if len(news) == 0 {
		return nil
	}
	// Its streams take the place of a former standby's entry, which would keep the host of that time.
	isFormerStandby := func(s clusterdir.AuditStream) bool {
		return s.Head.IsZero() && slices.ContainsFunc(withStreams, func(n clusterdir.Node) bool { return holds(n, s) })
	}
	end := auditRecord{r}.end(clusterdir.AuditSaved)
	return r.Dir.UpdateRecord(func(record *clusterdir.Record) {
		record.Audit = record.Audit.WithEnd(end, isFormerStandby).With(news...)
	})
}

// CopyAuditFromStores copies the pieces in the cluster's object stores to the copier's folder, and asks no node.
func CopyAuditFromStores(ctx context.Context, r *clusterdir.Run, copier *auditfetch.Copier) error {
	var reached auditfetch.Sources
	_, err := addDirectStores(ctx, r, &reached)
	cluster := r.Provider.Cluster().Name
	errs := []error{err}
	for _, store := range reached.All {
		errs = append(errs, copier.FromStore(ctx, store, cluster))
	}
	return errors.Join(errs...)
}
