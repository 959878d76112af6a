package resource

import (
	"context"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Virtualization requires that the system runs on bare metal, on any machine, or in a container.
type Virtualization struct {
	// Tier is "metal", "container", or "machine" for bare metal or a virtual machine, which both have their own kernel.
	Tier string `yaml:"tier" json:"tier"`
}

var wantedTiers = map[string]string{"metal": "bare metal", "machine": "bare metal or a virtual machine", "container": "a container"}

func (v *Virtualization) Key() control.Key { return control.Key{Kind: "virtualization", Name: v.Tier} }

func (v *Virtualization) Validate() error {
	var r require
	r.that(wantedTiers[v.Tier] != "", "tier %q is not one of metal, machine, container", v.Tier)
	return r.err()
}

func (v *Virtualization) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (v *Virtualization) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(v.Key())
	const source = "org.freedesktop.systemd1.Manager Virtualization"
	want := wantedTiers[v.Tier]
	name, err := h.Virtualization(ctx)
	if err != nil {
		o.unknown(source, want, err)
		return o.out
	}
	tier := host.Tier(name)
	got := map[string]string{"metal": "bare metal", "vm": "a virtual machine (" + name + ")", "container": "a container (" + name + ")"}[tier]
	o.check(source, want, got, tier == v.Tier || v.Tier == "machine" && tier != "container")
	return o.out
}
