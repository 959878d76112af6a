package agent

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
)

// noticeTimeout bounds one request to the API that delays a termination.
const noticeTimeout = 5 * time.Second

// CloudNotices returns the function for [Options.Cloud] on a node. That gives nil for a block that names no cloud.
func CloudNotices(metadata cloud.Metadata) func(node.Retire) lifecycle.Cloud {
	return func(block node.Retire) lifecycle.Cloud {
		source := all.Providers().Lifecycles().Find(block.Type)
		if source == nil {
			return nil
		}
		return source.Open(cloud.NewInstance(metadata, noticeTimeout), block.Options)
	}
}

// watchCloud starts, once, to watch the lifecycle notices of the cloud in a retire block. It does so even if the host does not pass: such a node has to
// be removed too.
func (a *Agent) watchCloud(ctx context.Context, id node.Identity) {
	if a.watchesCloud || a.Cloud == nil {
		return
	}
	for _, block := range id.Retire {
		cloud := a.Cloud(block)
		if cloud == nil {
			continue // retire "shutdown", which hostcheck-leave.service handles
		}
		a.watchesCloud = true
		o := JoinOptions(id, a.Server, a.ServerAddr, a.Credentials, a.Session, a.Log)
		o.StateDir = a.StateDir
		o.Drain = a.readDrainOrder
		j := cluster.New(o)
		a.tasks.Go(func() {
			lifecycle.Watch(ctx, lifecycle.Options{
				Cloud: cloud, Leave: j.Leave, HasJoined: j.Origin().HasJoined, Log: a.Log, Report: a.reportRetirement,
				Retire: func(ctx context.Context, waiting func(error)) error {
					err := j.RetireForTermination(ctx, cluster.Retirement{
						Waiting: waiting,
						Done:    func(did string) { a.Log.InfoContext(ctx, "retire", "done", did) },
					})
					// After these, the cloud terminates the machine.
					if err == nil || errors.Is(err, lifecycle.ErrDelayUseless) {
						return cmp.Or(a.saveAuditTrail(ctx, err == nil, j.Origin().HasJoined()), err)
					}
					return err
				},
			})
		})
		return
	}
}

// flushTimeout bounds one attempt to save the audit trail, so that the reason of a wait is reported.
const flushTimeout = time.Minute

// saveAuditTrail returns nil when the object stores have this node's audit entries, or if there is no such store. It
// stops a retired server first, which would otherwise go on writing entries.
func (a *Agent) saveAuditTrail(ctx context.Context, isRetired, hasJoined bool) error {
	if a.Outbox == nil {
		return nil
	}
	settings, err := node.ReadAuditTrail(a.Outbox.Root)
	if err != nil || len(settings.Stores) == 0 {
		return err
	}
	if isRetired {
		if err := a.stopRemovedServer(ctx); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	if _, err := a.Outbox.Flush(ctx); err != nil {
		return err
	}
	if isRetired && hasJoined { // A node that has never joined lacks the cluster's lineage, so its piece would never expire.
		a.endAuditTrail(ctx)
	}
	return nil
}

// endAuditTrail only logs a failure, because the final piece contains no entries, and must not keep the machine running.
func (a *Agent) endAuditTrail(ctx context.Context) {
	if err := a.Outbox.End(ctx); err != nil {
		a.Log.WarnContext(ctx, "cannot upload the final piece of the audit log, so status will report a possible loss", "error", err)
	}
}

// reportRetirement exports and logs the state of the node's removal. The goroutine of lifecycle.Watch calls it.
func (a *Agent) reportRetirement(s lifecycle.Status) {
	states := make([]string, len(lifecycle.States))
	for i, state := range lifecycle.States {
		states[i] = string(state)
	}
	r := telemetry.Retirement{State: string(s.State), States: states, Reason: s.Reason}
	a.Exporter.SetRetirement(r)
	if err := a.Journal.Retirement(r); err != nil {
		a.Log.Warn("cannot write to the journal", "error", err)
	}
	args := []any{"state", r.State}
	if r.Reason != "" {
		args = append(args, "reason", r.Reason)
	}
	a.Log.Info("retire", args...)
}
