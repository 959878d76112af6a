package adopt

import (
	"maps"
	"slices"
	"sync"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/profile"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

var catalogue = sync.OnceValues(hardening.Load)

// parametersOf returns all parameters of an image for which a template sets some.
func parametersOf(name string, set map[string]string) (map[string]string, error) {
	controls, err := catalogue()
	if err != nil {
		return nil, err
	}
	const layout = "immutable"
	p := control.Profile{Layout: layout, Distribution: baseline.Distributions(layout)[0], Parameters: set}
	if p.Server, p.Platform, err = profile.Parse(name); err != nil {
		return nil, err
	}
	return controls.ParametersOf(p)
}

// image returns the image that the template bakes. It takes the parameters that a bake would refuse out of the template.
func (p *planner) image() (node.Image, error) {
	all, err := parametersOf(p.Profile, p.Parameters)
	if err == nil {
		return node.ImageOf(p.Server, all), nil
	}
	accepted := map[string]string{}
	// In this order, a maximum comes before the default that it bounds.
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(p.Parameters))) {
		accepted[name] = p.Parameters[name]
		if _, err := parametersOf(p.Profile, accepted); err != nil {
			delete(accepted, name)
			p.announceUsualPort(name)
			p.find(Blocker, name, "An image cannot have the cluster's value: "+sentence(hints.Render(err)), "Change it on the old members first.")
		}
	}
	p.Parameters = accepted
	all, err = parametersOf(p.Profile, accepted)
	return node.ImageOf(p.Server, all), err
}

// allowInImage sets the parameters of the bake without which a node would refuse an answer.
func (p *planner) allowInImage(k *item) {
	switch k.path() {
	case "seal.lib":
		p.Parameters[plugins.LibraryParameter] = k.value()
	case "logs.receiver":
		p.Parameters["log_shipping"] = "journal-upload"
		if _, port := splitAddress(k.value()); isPort(port) {
			p.Parameters["log_port"] = port
		}
	case "memory_lock":
		delete(p.Parameters, "memory_lock")
		if locked, _ := hclfile.ParseBool(k.value()); locked {
			p.Parameters["memory_lock"] = "on"
		}
	default:
		p.moveBounds(k.setting(), k.values)
	}
}
