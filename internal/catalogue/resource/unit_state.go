package resource

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
)

// UnitState requires that a systemd unit is active or masked.
type UnitState struct {
	Name  string `yaml:"name" json:"name"`   // the unit, such as "ssh.service"
	State string `yaml:"state" json:"state"` // "active" or "masked"
	// WantedBy is the target or unit that starts an active unit. Leave it empty if something else does.
	WantedBy string `yaml:"wanted_by" json:"wanted_by,omitempty"`
}

var unitName = lazy.Regexp(`^[A-Za-z0-9:_.\\-]+@?[A-Za-z0-9:_.\\-]*\.(service|socket|target|timer|mount|automount|path|swap|slice)$`)

func (u *UnitState) Key() control.Key { return control.Key{Kind: "unit_state", Name: u.Name} }

func (u *UnitState) Validate() error {
	var r require
	r.that(unitName().MatchString(u.Name), "name %q is not a unit name with a suffix", u.Name)
	r.that(u.State == "active" || u.State == "masked", "state %q is neither active nor masked", u.State)
	r.that(u.WantedBy == "" || u.State == "active" && unitName().MatchString(u.WantedBy), "wanted_by %q is not a unit name with a suffix, or state is not active", u.WantedBy)
	return r.err()
}

func (u *UnitState) Render(control.Profile) ([]overlay.Fragment, error) {
	if u.State == "masked" {
		return []overlay.Fragment{overlay.Symlink("/etc/systemd/system/"+u.Name, "/dev/null")}, nil
	}
	if u.WantedBy == "" {
		return nil, nil
	}
	return []overlay.Fragment{
		overlay.Symlink("/etc/systemd/system/"+u.WantedBy+".wants/"+u.Name, "/usr/lib/systemd/system/"+u.Name),
	}, nil
}

// Unit is the unit whose status is read. A template has none; any instance shows whether it is masked.
func (u *UnitState) Unit() string { return strings.Replace(u.Name, "@.", "@strongroom.", 1) }

func (u *UnitState) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return u.verifyFiles(h)
	}
	o := effective(u.Key())
	name := u.Unit()
	source := "org.freedesktop.systemd1 " + name
	unit, err := h.UnitStatus(ctx, name)
	if err != nil {
		o.unknown(source, u.State, err)
		return o.out
	}
	got := fmt.Sprintf("%s, %s", unit.LoadState, unit.ActiveState)
	if u.State == "masked" {
		// A unit that does not exist cannot start either.
		ok := (unit.LoadState == "masked" || unit.LoadState == "not-found") && unit.ActiveState == "inactive"
		o.check(source, "masked, inactive", got, ok)
		return o.out
	}
	o.check(source, "loaded, active", got, unit.LoadState == "loaded" && unit.ActiveState == "active")
	return o.out
}

// verifyFiles checks what systemd will load in an image: a mask of higher priority keeps an active unit down, and a unit file of higher
// priority starts a masked one.
func (u *UnitState) verifyFiles(h host.Host) []control.Observation {
	if !atRest(h) {
		return nil
	}
	o := onDisk(u.Key())
	want := map[string]string{"masked": "masked or absent", "active": "unit loaded"}[u.State]
	unit, err := unitfile.Load(h, u.Name)
	if err != nil {
		o.unknown(u.Name, want, err)
		return o.out
	}
	if u.State == "active" && madeAtBoot(unit) {
		return nil
	}
	got := unitState(unit)
	if unit.State == unitfile.Loaded {
		got += " from " + unit.Fragment
	}
	o.check(u.Name, want, got, (unit.State == unitfile.Loaded) == (u.State == "active"))
	return o.out
}
