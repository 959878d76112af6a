package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// unanswered is the error of a request that may succeed when it is sent again.
type unanswered struct{ error }

func (e unanswered) ErrorHint() string { return hints.Of(e.error) }

// Fits returns an error if a node of the target's image could not take over as the active node, or if the cluster is
// changing its seal. A cluster's stored policy may not let the token read all the evidence. That is an error only
// if there are members without an agent, because nothing is known about those.
func (t Target) Fits(ctx context.Context, api API, c Cluster) error {
	if err := t.keepsSeal(ctx, api, c); err != nil {
		return err
	}
	needs, err := failover.Read(ctx, api.Read)
	if err != nil {
		return unanswered{fmt.Errorf("cannot read what the cluster needs of its active node: %w", err)}
	}
	for _, kind := range failover.Kinds {
		if path := needs.Unread[kind]; path != "" && len(t.Foreign) > 0 && !t.tolerates(string(kind)) {
			return hints.With(fmt.Errorf("cannot tell whether a new node could become active: the token cannot read %s", path),
				"use a token with the policy strongroom-rollout, which imagebuild roles install writes")
		}
	}
	if needs.Leases.Max == 0 {
		needs.Leases = leasesOf(c.active().Profile.Parameters)
	}
	return refusalOf(t.obstacles(ctx, t.withActiveDevices(ctx, api, c.active(), needs)))
}

// memberReader is an [API] that can ask a particular member.
type memberReader interface{ readerOf(Member) vault.Reader }

// withActiveDevices takes OpenBao's audit devices from the active node itself, if that can remove an obstacle. Before
// 2.6, a standby that answers reads still lists the removed ones. They are in the storage, so a conflict stands.
//
// It makes no connection without need, because that would close a listener of OpenBao that admits only proxies.
func (t Target) withActiveDevices(ctx context.Context, api API, active Member, needs failover.Needs) failover.Needs {
	if slices.ContainsFunc(t.Audit, needs.ConflictsWith) {
		return needs
	}
	t.readOrigins(ctx, api.Read, needs)
	concernsAudit := func(o failover.Obstacle) bool { return o.Kind == failover.Audit }
	members, ok := api.(memberReader)
	if !ok || t.Server != "openbao" || !slices.ContainsFunc(t.obstacles(ctx, needs), concernsAudit) {
		return needs
	}
	read := members.readerOf(active)
	if devices, err := auditdevice.Read(ctx, read); err == nil {
		needs = needs.WithAuditDevices(devices)
		t.readOrigins(ctx, read, needs)
	}
	return needs
}

// readOrigins may fail, because the policy strongroom-rollout does not allow its request.
func (t Target) readOrigins(ctx context.Context, read vault.Reader, needs failover.Needs) {
	if len(t.Audit) > 0 {
		_ = needs.ReadAuditOrigins(ctx, read)
	}
}

// obstacles returns those of a node with any of the node.hcl files, each once.
func (t Target) obstacles(ctx context.Context, needs failover.Needs) []failover.Obstacle {
	node := t.abilities()
	all := needs.Obstacles(ctx, node)
	for _, declared := range t.Audit {
		node.Declared = declared
		for _, o := range needs.Obstacles(ctx, node) {
			if !slices.Contains(all, o) {
				all = append(all, o)
			}
		}
	}
	return all
}

// Declare adds the audit devices of one node.hcl to the target. They must fit those of the other files, because the
// first new node that becomes active stores its own.
func (t *Target) Declare(devices auditdevice.Table) error {
	if len(devices) == 0 {
		return nil
	}
	for _, other := range t.Audit {
		if conflicts := auditdevice.Conflicts(devices, other); len(conflicts) > 0 {
			return hints.With(fmt.Errorf("another node.hcl declares the audit device %s differently", conflicts[0].Path),
				"write the same audit blocks into all files, or some nodes can never become active")
		}
	}
	t.Audit = append(t.Audit, devices)
	return nil
}

// abilities describes the image. The lease times of its nodes cannot be longer than its parameters.
func (t Target) abilities() failover.Node {
	n := failover.Node{Leases: leasesOf(t.Parameters), Tolerate: t.Tolerate}
	if len(t.Foreign) > 0 { // otherwise the members have the same directories as the image
		n.Server, _ = server.Find(t.Server)
	}
	if t.Parameters != nil {
		n.Plugins = func(context.Context) (map[string]string, error) {
			baked, err := plugins.Of(t.Parameters)
			files := map[string]string{}
			for _, p := range baked {
				files[p.Command] = p.SHA256
			}
			return files, err
		}
	}
	return n
}

func leasesOf(parameters map[string]string) failover.LeaseTimes {
	usual, _ := config.Amount(parameters["default_lease_ttl"])
	longest, _ := config.Amount(parameters["max_lease_ttl"])
	return failover.LeaseTimes{Default: int64(usual), Max: int64(longest)}
}

func (t Target) tolerates(kind string) bool { return slices.Contains(t.Tolerate, kind) }

// refusalOf lists all obstacles, so that one round of changes can remove them.
func refusalOf(obstacles []failover.Obstacle) error {
	if len(obstacles) == 0 {
		return nil
	}
	var reasons, remedies []string
	for _, o := range obstacles {
		reasons = append(reasons, o.Reason)
		if o.Kind == failover.Leases {
			o.Hint += ", and run imagebuild rollout --tolerate leases"
		}
		if !slices.Contains(remedies, o.Hint) {
			remedies = append(remedies, o.Hint)
		}
	}
	return hints.With(errors.New("a new node could not take over as the active node: "+strings.Join(reasons, "; ")),
		strings.Join(remedies, "; "))
}

// unfitness says why a node could not take over, by its own report; empty: it could.
func (t Target) unfitness(m Member) string {
	for _, o := range m.Join.Obstacles {
		if !t.tolerates(o.Kind) {
			return fmt.Sprintf("%s could not take over as the active node: %s (%s)", m.ID, o.Reason, o.Hint)
		}
	}
	for _, kind := range m.Join.Unchecked {
		if len(t.Foreign) > 0 && !t.tolerates(kind) {
			return fmt.Sprintf("the agent of %s cannot check the cluster's %s (it needs an auth block in node.hcl, and "+
				"the role and the policy that imagebuild roles install writes)", m.ID, kind)
		}
	}
	return ""
}

// problem says why a member is not one that the cluster can rely on; empty: it is.
func (t Target) problem(m Member) string { return cmp.Or(m.problem(), t.unfitness(m)) }

// keepsSeal returns an error during a change of the seal. A member that waits for its key holders looks like one that
// is down, and a new node cannot join.
func (t Target) keepsSeal(ctx context.Context, api API, c Cluster) error {
	for _, m := range c.Members {
		changing := m.Join.SealChange == report.SealChangePending
		if !changing && (!m.serves() || slices.Contains(t.Foreign, m.ID)) {
			status, err := api.Seal(ctx, m.Host)
			changing = err == nil && status.Migration
		}
		if changing {
			return hints.With(errors.New(m.ID+" is changing its seal, and nodes cannot be replaced meanwhile"),
				"finish the change first, or take it back (see imagebuild help change-seal)")
		}
	}
	return nil
}
