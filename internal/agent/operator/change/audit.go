package change

import (
	"context"
	"fmt"
	"reflect"

	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// checkAudit refuses audit blocks with which OpenBao could not become active. The trial cannot show that mistake,
// because a standby runs with it. A node that does not serve is not checked, since the reload may be its repair.
func (r *reloading) checkAudit(ctx context.Context) error {
	if !r.before.condition.Serves() {
		return nil
	}
	j, err := r.Joiner()
	if err != nil {
		return err
	}
	previous := render.DeclaredAudit(r.Server, r.before.identity.Audit)
	declared := render.DeclaredAudit(r.Server, j.Identity.Audit)
	if reflect.DeepEqual(declared, previous) {
		return nil
	}
	refusal := "the server could not become active"
	stored, err := j.StoredAuditDevices(ctx)
	if err != nil && r.NoProof {
		return nil
	}
	if err != nil {
		stored = previous
		refusal = "the cluster's devices cannot be read; if they are those of the previous node.hcl " +
			"(otherwise an admin can use imagebuild node reload --no-proof), " + refusal
	}
	if err := failover.CheckDeclared(ctx, declared, stored); err != nil {
		return fmt.Errorf("%s: %w", refusal, err)
	}
	for _, path := range auditdevice.Lost(declared, previous) {
		r.warnings = append(r.warnings, "the cluster loses the audit device "+path+" when this node is active")
	}
	return nil
}
