package host

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// auditDevicesInUse returns the cluster's devices, and on the active node marks those that it does not use.
func (a *API) auditDevicesInUse(ctx context.Context) ([]AuditDevice, error) {
	listed, err := spared("AuditDevices", (*API).auditDevices)(a, ctx)
	if err != nil || len(listed) < 2 {
		return listed, err
	}
	unused, err := a.unusedAuditDevices(ctx, listed)
	devices := slices.Clone(listed)
	for i, d := range devices {
		devices[i].Unused = slices.Contains(unused, d.Path)
		if err != nil {
			devices[i].UseError = hints.Render(err)
		}
	}
	return devices, nil
}

// auditUseTimeout is for up to three pages of metrics.
const auditUseTimeout = 3 * apiTimeout

// auditUse holds only while the server stays active, because it opens its devices anew each time.
type auditUse struct {
	activeSince string
	unused      []string
}

func (a *API) unusedAuditDevices(ctx context.Context, listed []AuditDevice) ([]string, error) {
	const question = "AuditUse"
	l, err := a.leadership(ctx)
	if err != nil || l.standby() {
		return nil, err
	}
	if last, found := a.answers.get(question); found && last.value.(auditUse).activeSince != l.Since {
		a.answers.forget(question)
	}
	use, err := spared(question, func(a *API, ctx context.Context) (auditUse, error) {
		ctx, cancel := context.WithTimeout(ctx, auditUseTimeout)
		defer cancel()
		table := auditdevice.Table{}
		for _, d := range listed {
			table[d.Path] = auditdevice.Device{Type: d.Type, Options: d.Options}
		}
		unused, err := auditdevice.Unused(ctx, a.client, a.secret(), table)
		return auditUse{l.Since, unused}, err
	})(a, ctx)
	return use.unused, err
}
