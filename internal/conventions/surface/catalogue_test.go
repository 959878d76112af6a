package surface_test

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/conventions/surface"
)

// everyProfile calls do with the baseline of each profile that there is, and for each server and layout with each value of a parameter
// that has a list of them.
func everyProfile(t *testing.T, do func(p control.Profile, b *baseline.Baseline)) *baseline.Catalogue {
	t.Helper()
	catalogue, err := hardening.Load()
	if err != nil {
		t.Fatal(err)
	}
	compile := func(p control.Profile) {
		if b, err := catalogue.Compile(p); err == nil { // some have no such value
			do(p, b)
		}
	}
	for _, server := range baseline.Servers {
		for _, layout := range baseline.Layouts {
			for i, distribution := range baseline.Distributions(layout) {
				for j, platform := range baseline.Platforms {
					p := control.Profile{Server: server, Platform: platform, Layout: layout, Distribution: distribution}
					compile(p)
					if i > 0 || j > 0 {
						continue
					}
					for _, parameter := range catalogue.Parameters {
						for _, value := range parameter.OneOf {
							p.Parameters = map[string]string{parameter.Name: value}
							compile(p)
						}
					}
				}
			}
		}
	}
	return catalogue
}

// Waivers, dashboards and alerts name controls; templates name profiles and parameters; controls of a site name kinds of resources.
func TestSurfaceOfCatalogue(t *testing.T) {
	all := surface.Promises{}
	catalogue := everyProfile(t, func(p control.Profile, b *baseline.Baseline) {
		all[fmt.Sprintf("profile %s/%s %s %s", p.Server, p.Platform, p.Layout, p.Distribution)] = "profile"
		for _, c := range b.Controls {
			all["control "+c.ID] = fmt.Sprintf("%s at %s", c.Severity, c.Stage)
		}
	})
	for _, p := range catalogue.Parameters {
		all["parameter "+p.Name] = fmt.Sprintf("%s, default %q", p.Type, p.Default)
		for _, value := range p.OneOf {
			all["parameter "+p.Name+" "+value] = "value"
		}
	}
	for _, k := range resource.Kinds {
		all["kind "+k.Name] = "kind"
		surface.Fields(all, "kind "+k.Name, reflect.TypeOf(k.New()), "yaml")
	}
	surface.Keep(t, "catalogue", all)
}
