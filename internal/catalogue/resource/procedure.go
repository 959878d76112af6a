package resource

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Procedure is a recommendation of the guide for people or other machines, which no check on a host can verify. Reports list it as not
// applicable, with the reason. A control with a procedure has no other resources.
type Procedure struct {
	Name   string `yaml:"name" json:"name"`     // a unique name, such as "off-boarding"
	Reason string `yaml:"reason" json:"reason"` // what to do, and where to find the evidence
}

var procedureName = lazy.Regexp(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

func (p *Procedure) Key() control.Key { return control.Key{Kind: control.KindProcedure, Name: p.Name} }

func (p *Procedure) Validate() error {
	var r require
	r.that(procedureName().MatchString(p.Name), "name %q: only lower-case words with hyphens between them are allowed", p.Name)
	r.that(strings.TrimSpace(p.Reason) != "", "reason is empty: describe what to do, and where to find the evidence")
	return r.err()
}

func (p *Procedure) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (p *Procedure) Verify(context.Context, host.Host, control.Stage) []control.Observation {
	o := onDisk(p.Key()) // nothing is read from the host, so the layer does not matter
	o.add("not verifiable on a host", "a procedure", p.Reason, control.NotApplicable, nil)
	return o.out
}
