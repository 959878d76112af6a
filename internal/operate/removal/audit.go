package removal

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// uploadTime is enough for a node to stop its removed server, and to seal and upload the entries by itself.
const uploadTime = 7 * time.Minute

// Machine is one that is to be destroyed.
type Machine struct {
	Name, Host string
	Node       *nodeclient.Node
	Status     *operator.NodeStatus // as its node has just answered; nil: it is unreachable
}

// HasAuditLog reports whether the machine's node has entries to hand out.
func (m Machine) HasAuditLog() bool {
	if m.Status == nil || m.Status.Audit == nil || m.Status.IsLocked() {
		return false
	}
	return m.Status.Audit.Sealing || !m.Status.Audit.OnlyHereSince.IsZero()
}

// StartServer undoes the stop of [Audit.Close] for a machine that stays after all.
func (m Machine) StartServer(ctx context.Context) error {
	_, err := nodeclient.Call[messages.Outcome](ctx, m.Node, operator.Restart, messages.StopParameters{}, nodeclient.Options{Expect: m.Status.Node})
	return err
}

// AuditRecord remembers how the audit logs of machines have ended.
type AuditRecord interface {
	// Saved gets the last pieces of a machine, and the name of a place that has them.
	Saved(host string, heads []audittrail.Piece, place string) error
	// Lost gets a machine that could not hand out its last entries.
	Lost(host string) error
}

// Audit saves the audit logs of machines. A command calls [Audit.Save] before it changes anything, and [Audit.Close] when
// the cluster no longer needs the machine's server, and before the machine goes. It is not safe for concurrent use.
type Audit struct {
	// Folder gets the pieces that no object store has.
	Folder string
	// CheckFolder is that of [auditfetch.Copier].
	CheckFolder func() error
	// Risked turns a refusal into a warning, and Override completes "to lose those entries, ".
	Risked   bool
	Override string
	Record   AuditRecord // may be nil
	Say      func(string)

	copier auditfetch.Copier
	// closed has an entry for each host whose node has answered. It is true once the last entries are saved.
	closed map[string]bool
}

// Save saves the entries so far, while the server may go on. It finds most obstacles, and leaves little to [Audit.Close].
// The error is a [quorum.LossError].
func (a *Audit) Save(ctx context.Context, m Machine) error {
	if !m.HasAuditLog() || a.staysClosed(m) {
		return nil
	}
	a.markOpen(m)
	isAdmin, err := isAdminOf(ctx, m.Node)
	switch {
	case err != nil:
	case isAdmin:
		_, _, err = a.secure(ctx, m)
	default:
		err = checkUploads(*m.Status.Audit)
	}
	return a.refusal(ctx, m, err)
}

// Close stops the server, so that it answers no more requests, and saves the remaining entries. A machine that
// [AuditWarnings] names passes, because it must remain replaceable. The error is a [quorum.LossError].
func (a *Audit) Close(ctx context.Context, m Machine) error {
	_, hasAnswered := a.closed[m.Host]
	var err error
	switch {
	case a.staysClosed(m):
		return nil
	case m.HasAuditLog():
		a.markOpen(m)
		err = a.close(ctx, m)
	case m.Status == nil && hasAnswered:
		err = hints.With(errors.New("its node no longer answers"), "if it stays unreachable, the same command gives those entries up")
	default:
		return a.recordLost(m)
	}
	if err == nil {
		a.closed[m.Host] = true
		return nil
	}
	if err := a.refusal(ctx, m, err); err != nil {
		return err
	}
	return a.recordLost(m)
}

func (a *Audit) markOpen(m Machine) {
	if a.closed == nil {
		a.closed = map[string]bool{}
	}
	a.closed[m.Host] = false
}

// staysClosed reports whether nothing shows that the server has run since its last entries were saved.
func (a *Audit) staysClosed(m Machine) bool {
	isIdle := m.Status == nil || (isStopped(*m.Status) && m.HasAuditLog() && m.Status.Audit.OnlyHereSince.IsZero())
	return a.closed[m.Host] && isIdle
}

func isStopped(status operator.NodeStatus) bool {
	return status.Server.State == operator.ServerDown || status.Server.State == operator.ServerRemoved
}

func (a *Audit) close(ctx context.Context, m Machine) error {
	isAdmin, err := isAdminOf(ctx, m.Node)
	if err != nil {
		return err
	}
	if !isAdmin {
		return a.awaitUpload(ctx, m)
	}
	_, err = nodeclient.Call[messages.Outcome](ctx, m.Node, operator.Stop, nil, nodeclient.Options{Expect: m.Status.Node})
	if err != nil {
		return fmt.Errorf("stop the server: %w", err)
	}
	audit, place, err := a.secure(ctx, m)
	if err != nil {
		return err
	}
	return a.finish(m, audit, place)
}

// secure returns the node's status when all its entries so far are in a place that outlives it.
func (a *Audit) secure(ctx context.Context, m Machine) (audit operator.AuditStatus, place string, err error) {
	audit = *m.Status.Audit
	if audit.Sealing {
		audit, err = auditfetch.Seal(ctx, m.Node, true)
		if err != nil {
			return audit, "", fmt.Errorf("seal the entries: %w", err)
		}
	}
	if store := audit.CompleteStore(); store != "" {
		return audit, store, nil
	}
	// The node's word that somebody has fetched a piece does not count, because nobody knows where that copy is.
	var since time.Time
	if len(audit.Stores) > 0 {
		since = audit.Stores[0].WaitingSince
	}
	a.copier.Folder = a.Folder
	a.copier.CheckFolder = a.CheckFolder
	audit, err = a.copier.FromOutbox(ctx, m.Node, m.Status.Cluster, since)
	return audit, a.Folder, err
}

// finish checks by the node's own count that nothing is left.
func (a *Audit) finish(m Machine, audit operator.AuditStatus, place string) error {
	if !audit.OnlyHereSince.IsZero() {
		return fmt.Errorf("the node still has entries without a copy, since %s", audit.OnlyHereSince.UTC().Format(time.RFC3339))
	}
	if len(audit.Heads) > 0 {
		a.Say(fmt.Sprintf("The audit log of %s is saved in %s.", m.Name, page.Printable(place)))
	}
	if a.Record == nil {
		return nil
	}
	return a.Record.Saved(m.Host, audit.Heads, place)
}

// awaitUpload serves a person who may neither stop a server nor download. The node stops a removed server by itself.
func (a *Audit) awaitUpload(ctx context.Context, m Machine) error {
	if err := checkUploads(*m.Status.Audit); err != nil {
		return err
	}
	a.Say(fmt.Sprintf("Waiting until %s has uploaded its audit log, which takes up to five minutes without the role admin.", m.Name))
	var stopped time.Time // by the node's clock
	return wait.Every(5*time.Second).For(uploadTime).Retry(ctx, func() error {
		status, err := nodeclient.Status(ctx, m.Node)
		if err != nil {
			return err
		}
		if !isStopped(status) {
			return errors.New("its server is still " + status.Server.StateInWords())
		}
		if stopped.IsZero() {
			stopped = status.Time
		}
		if status.Audit == nil || !status.Audit.At.After(stopped) || status.Audit.CompleteStore() == "" {
			return errors.New("it has not uploaded its last entries")
		}
		return a.finish(m, *status.Audit, status.Audit.CompleteStore())
	})
}

func checkUploads(audit operator.AuditStatus) error {
	for _, store := range audit.Stores {
		if store.Error == "" {
			return nil
		}
	}
	return hints.With(errors.New("no object store gets its entries, and only an admin can save them otherwise"), "use the certificate of an admin")
}

func isAdminOf(ctx context.Context, n *nodeclient.Node) (bool, error) {
	hello, err := n.Hello(ctx)
	return hello.Client.Role.Includes(operator.Admin), err
}

func (a *Audit) recordLost(m Machine) error {
	if a.Record == nil {
		return nil
	}
	return a.Record.Lost(m.Host)
}

// refusal applies the rule about a disk's holdings to a failure, which may be nil.
func (a *Audit) refusal(ctx context.Context, m Machine, failure error) error {
	switch {
	case failure == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case a.Risked:
		a.Say(fmt.Sprintf("warning: going on although audit entries of %s may be lost: %s", m.Name, operator.ErrorOf(failure).Message))
		return nil
	}
	return quorum.Holdings{UnsavedAudit: hints.With(failure, "to lose those entries, "+a.Override)}.Check()
}

// AuditWarnings returns the sentences of a plan about the entries that nothing can save before some machines are destroyed.
func AuditWarnings(machines []Machine) []string {
	var warnings, reasons []string
	affected := map[string][]string{}
	for _, m := range machines {
		switch {
		case m.Status == nil:
			warnings = append(warnings, m.Name+" cannot be asked, so the AUDIT ENTRIES that it has not uploaded, and that nobody has fetched, are lost. "+
				"To save them, start the machine first.")
		case !m.HasAuditLog() && m.Status.Server.State != operator.ServerUninitialized:
			reason := auditfetch.WhyNone(*m.Status)
			if affected[reason] == nil {
				reasons = append(reasons, reason)
			}
			affected[reason] = append(affected[reason], m.Name)
		}
	}
	for _, reason := range reasons {
		warnings = append(warnings, fmt.Sprintf("The AUDIT LOG on %s is lost unless a log receiver has it. Such a node cannot hand it out, because %s.",
			strings.Join(affected[reason], ", "), reason))
	}
	return warnings
}
