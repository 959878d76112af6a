package bootstrap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node"
)

// auditResponse is the response of sys/audit.
type auditResponse struct {
	Data map[string]struct {
		Type string `json:"type"`
	} `json:"data"`
}

// audit enables the audit devices of node.hcl, before anything else is changed in the cluster. OpenBao has them in its configuration file.
func (r *run) audit(ctx context.Context) error {
	for _, d := range r.Identity.Audit {
		if r.Product == "openbao" {
			break
		}
		var there auditResponse
		if err := r.asRoot(ctx, http.MethodGet, "sys/audit", nil, &there); err != nil {
			return err
		}
		if old, ok := there.Data[d.Path()+"/"]; ok && old.Type == d.Type {
			continue
		}
		if err := r.enableAudit(ctx, d); err != nil {
			return err
		}
		if err := r.reached("audit: " + d.Type); err != nil {
			return err
		}
	}
	var there auditResponse
	if err := r.asRoot(ctx, http.MethodGet, "sys/audit", nil, &there); err != nil {
		return err
	}
	var kinds []string
	for _, d := range there.Data {
		if !slices.Contains(kinds, d.Type) {
			kinds = append(kinds, d.Type)
		}
	}
	slices.Sort(kinds)
	if len(kinds) < 2 {
		return hints.With(fmt.Errorf("the server has audit devices of type %v: at least two different types are required", kinds), "add an audit block of another type to node.hcl")
	}
	r.state.Audit = kinds
	return nil
}

// journalIsLate is Vault's error when the syslog socket has not accepted its connection within 20 ms, which a busy machine misses.
const journalIsLate = "Unix syslog delivery error"

func (r *run) enableAudit(ctx context.Context, d node.AuditDevice) (err error) {
	request := map[string]any{"type": d.Type, "description": "strongroom", "options": d.Options}
	for range wait.Every(r.Limits.Interval).For(r.Limits.API).Attempts(ctx) {
		err = r.asRoot(ctx, http.MethodPut, "sys/audit/"+d.Path(), request, nil)
		if err == nil || !strings.Contains(err.Error(), journalIsLate) {
			return err
		}
	}
	return cmp.Or(ctx.Err(), err)
}

// autopilot writes the autopilot configuration, and reads it back.
func (r *run) autopilot(ctx context.Context) error {
	const path = "sys/storage/raft/autopilot/configuration"
	a := r.config.Autopilot
	request := map[string]any{"cleanup_dead_servers": a.CleanupDeadServers, "dead_server_last_contact_threshold": a.DeadAfter.String(), "min_quorum": a.MinQuorum}
	if err := r.asRoot(ctx, http.MethodPost, path, request, nil); err != nil {
		return err
	}
	var set struct {
		Data struct {
			Cleanup   bool `json:"cleanup_dead_servers"`
			MinQuorum int  `json:"min_quorum"`
		} `json:"data"`
	}
	if err := r.asRoot(ctx, http.MethodGet, path, nil, &set); err != nil {
		return err
	}
	if set.Data.Cleanup != a.CleanupDeadServers || set.Data.MinQuorum != a.MinQuorum {
		return errors.New("autopilot configuration: read back something else than was written")
	}
	return nil
}
