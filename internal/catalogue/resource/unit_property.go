package resource

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// UnitProperty contains settings of one section of a unit. It is rendered as a drop-in, and verified against the properties that systemd
// has loaded, so that another drop-in that overrides it is found. Settings that systemd shows in another form, such as percentages,
// conditions and bind mounts, are looked up in the files that it has loaded.
type UnitProperty struct {
	Unit       string            `yaml:"unit" json:"unit"`             // the unit, such as "vault.service"
	Name       string            `yaml:"name" json:"name"`             // the name of the drop-in, such as "sandbox"
	Section    string            `yaml:"section" json:"section"`       // "Unit", "Service", "Socket" or "Mount"
	Properties map[string]string `yaml:"properties" json:"properties"` // the settings, written as in a unit file
}

var (
	// slugName distinguishes several resources for the same object.
	slugName      = lazy.Regexp(`^[a-z][a-z0-9-]*$`)
	settingOfUnit = lazy.Regexp(`^[A-Z][A-Za-z]+$`)
)

func (u *UnitProperty) Key() control.Key {
	return control.Key{Kind: "unit_property", Name: u.Unit + "/" + u.Name}
}

func (u *UnitProperty) Validate() error {
	var r require
	r.that(unitName().MatchString(u.Unit), "unit %q is not a unit name with a suffix", u.Unit)
	r.that(slugName().MatchString(u.Name), "name %q is not a slug", u.Name)
	r.that(slices.Contains([]string{"Unit", "Service", "Socket", "Mount"}, u.Section), "section %q is not Unit, Service, Socket or Mount", u.Section)
	r.that(len(u.Properties) > 0, "properties is empty")
	for k, v := range u.Properties {
		r.that(settingOfUnit().MatchString(k), "property %q is not a systemd setting", k)
		r.that(!strings.Contains(v, "\n"), "property %s contains a line break", k)
	}
	return r.err()
}

func (u *UnitProperty) Render(control.Profile) ([]overlay.Fragment, error) {
	var b strings.Builder
	fmt.Fprintf(&b, "[%s]\n", u.Section)
	for _, k := range slices.Sorted(maps.Keys(u.Properties)) {
		fmt.Fprintf(&b, "%s=%s\n", k, u.Properties[k])
	}
	return []overlay.Fragment{overlay.File("/usr/lib/systemd/system/"+u.Unit+".d/50-"+u.Name+".conf", b.String())}, nil
}

func (u *UnitProperty) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return verifySettings(u.Key(), h, u.Unit, u.Section, u.Properties)
	}
	o := effective(u.Key())
	unit, err := host.PartOfUnit(ctx, h, u.Unit, u.busProperties()...)
	for _, k := range slices.Sorted(maps.Keys(u.Properties)) {
		want := u.Properties[k]
		if opaque(k, want) {
			verifyOpaque(ctx, o, h, u.Unit, u.Section, k, want)
			continue
		}
		property, value := busProperty(k, want)
		source := "org.freedesktop.systemd1 " + u.Unit + " " + property
		if err != nil {
			o.unknown(source, want, err)
			continue
		}
		if unit.LoadState != "loaded" {
			o.check(source, want, "unit "+unit.LoadState, false)
			continue
		}
		got, ok := unit.Properties[property]
		if !ok {
			o.unknown(source, want, fmt.Errorf("property %s is not supported by this version of systemd", property))
			continue
		}
		if hasSoftLimit(k, value) {
			got = unit.Properties[property+"Soft"] + ":" + got
		}
		same := sameProperty(k, value, got)
		if k == "SystemCallFilter" && same {
			// Hundreds of names, which are useful only if the check fails.
			got = fmt.Sprintf("%d system calls, none of the excluded ones", len(strings.Fields(got)))
		}
		o.check(source, want, got, same)
	}
	return o.out
}

// busProperties lists the properties that Verify reads.
func (u *UnitProperty) busProperties() []host.Property {
	var out []host.Property
	for setting, want := range u.Properties {
		if opaque(setting, want) {
			continue
		}
		property, value := busProperty(setting, want)
		out = append(out, host.Property{Interface: u.Section, Name: property})
		if hasSoftLimit(setting, value) {
			out = append(out, host.Property{Interface: u.Section, Name: property + "Soft"})
		}
	}
	return out
}

func hasSoftLimit(setting, value string) bool {
	return strings.HasPrefix(setting, "Limit") && strings.Contains(value, ":")
}
