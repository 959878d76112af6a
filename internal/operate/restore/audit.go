package restore

import (
	"context"
	"fmt"
	"maps"

	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// auditRemedy is for a conflict that no check could see before the upload.
const auditRemedy = "if the server's log names an audit device, give that device a new name in node.hcl (see imagebuild help restore-limits)"

// checkAudit refuses a target that could not become active with the audit devices in the archive.
func (r *run) checkAudit(ctx context.Context) error {
	m := r.archive.manifest
	if m != nil && m.Server == "vault" {
		return nil
	}
	declared, err := r.declaredAudit(ctx)
	if err != nil && m != nil { // A token that may restore need not be a root token, and may be all that is at hand.
		r.declaresAudit = true
		r.printf("warning: cannot compare the audit devices of the target with those of the backup (%s), and OpenBao "+
			"does not become active if they differ; a root token can read them", vault.Reason(err))
		return nil
	}
	r.declaresAudit = len(declared) > 0
	return CheckAudit(declared, m, r.Print)
}

// declaredAudit returns the devices in the configuration of the active node. Their options are the stored ones, or it
// would not have become active.
func (r *run) declaredAudit(ctx context.Context) (auditdevice.Table, error) {
	read := failover.ReaderOf(r.active.Client, r.Token.Reveal())
	devices, err := auditdevice.Read(ctx, read)
	if err != nil || len(devices) == 0 {
		return nil, err
	}
	if err := devices.ReadOrigins(ctx, read); err != nil {
		return nil, err
	}
	maps.DeleteFunc(devices, func(_ string, d auditdevice.Device) bool { return d.ByAPI })
	return devices, nil
}

// CheckAudit returns an error if a server that declares these devices could not become active with an archive, whose
// manifest may be nil. It warns of devices that would be lost, and of an archive whose devices are unknown.
func CheckAudit(declared auditdevice.Table, m *snapshot.Manifest, warn func(string)) error {
	if len(declared) == 0 {
		return nil
	}
	if m == nil || len(m.Audit) == 0 {
		warn("warning: no manifest lists the backup's audit devices, and OpenBao does not become active if it " +
			"declares one of them differently; " + auditRemedy)
		return nil
	}
	if err := auditdevice.Check(declared, m.Audit); err != nil {
		return fmt.Errorf("no node could become active with the audit devices that the backup's manifest lists: %w", err)
	}
	for _, path := range auditdevice.Lost(declared, m.Audit) {
		warn("warning: the restored cluster loses the audit device " + path + ", which node.hcl does not declare")
	}
	return nil
}

// withAuditRemedy extends the hint for a target that does not serve after the upload.
func (r *run) withAuditRemedy(hint string) string {
	if r.declaresAudit {
		return hint + "; " + auditRemedy
	}
	return hint
}
