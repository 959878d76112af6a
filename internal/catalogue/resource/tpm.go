package resource

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// TPM checks who else could open what is sealed to the TPM.
type TPM struct {
	// Require is "physical", which fails in a virtual machine, or "own_authority". The latter replays the firmware's event log
	// against PCR 7, and fails if Secure Boot has used a certificate other than the last one, which counts as the image's.
	Require string `yaml:"require" json:"require"`
}

func (t *TPM) Key() control.Key { return control.Key{Kind: "tpm", Name: t.Require} }

func (t *TPM) Validate() error {
	var r require
	r.that(t.Require == "physical" || t.Require == "own_authority", "require %q is neither physical nor own_authority", t.Require)
	return r.err()
}

func (t *TPM) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (t *TPM) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(t.Key())
	if t.Require == "physical" {
		o.physicalTPM(ctx, h)
	} else {
		o.ownAuthority(h)
	}
	return o.out
}

func (o *observe) physicalTPM(ctx context.Context, h host.Host) {
	const source = "org.freedesktop.systemd1.Manager Virtualization"
	const want = "a physical TPM"
	name, err := h.Virtualization(ctx)
	if err != nil {
		o.unknown(source, want, err)
		return
	}
	got := want
	if host.Tier(name) != "metal" {
		got = "a virtual TPM (" + name + "), so the hypervisor and its backups hold what is sealed"
	}
	o.equal(source, want, got)
}

func (o *observe) ownAuthority(h host.Host) {
	const want = "only the image's authority"
	boot, err := readSecureBoot(h)
	if err != nil {
		o.missing(eventlog.Path, want, err)
		return
	}
	violation := ""
	if !boot.On {
		violation = "Secure Boot is off"
	} else if err := boot.CheckAuthorities(nil); err != nil {
		violation = err.Error()
	}
	o.none(eventlog.Path, want, violation)
}

func readSecureBoot(h host.Host) (eventlog.SecureBoot, error) {
	log, err := h.ReadFile(eventlog.Path)
	if err != nil {
		return eventlog.SecureBoot{}, err
	}
	value, err := readPCR(h, 7)
	if err != nil {
		return eventlog.SecureBoot{}, err
	}
	return eventlog.ReadSecureBoot(log, value)
}

func readPCR(h host.Host, index int) (eventlog.Digest, error) {
	content, err := h.ReadFile(fmt.Sprint(pcrs, index))
	if err != nil {
		return eventlog.Digest{}, err
	}
	value, err := hex.DecodeString(strings.TrimSpace(string(content)))
	if err != nil || len(value) != len(eventlog.Digest{}) {
		return eventlog.Digest{}, fmt.Errorf("the value of PCR %d is not a SHA-256", index)
	}
	return eventlog.Digest(value), nil
}
