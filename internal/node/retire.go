package node

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
)

// RetireShutdown is the source of termination notices that needs no cloud: systemd powers the machine off.
const RetireShutdown = "shutdown"

// Retire is a retire block: a source of termination notices, after which the node is removed from its cluster.
type Retire struct {
	Type    string            `json:"type"`
	Options map[string]string `json:"options,omitempty"`
}

type retireSpec struct {
	Type string   `hcl:"type,label"`
	Rest struct{} `hcl:",remain"`
}

// checkRetire returns the blocks in the order of the file: at most one cloud, and the shutdown.
func checkRetire(at locator, errs *ConfigErrors) []Retire {
	var out []Retire
	sources := all.Providers().Lifecycles()
	chosen := ""
	for _, block := range at.blocks("retire") {
		if len(block.labels) != 1 {
			continue // reported by the decoder
		}
		name := block.labels[0]
		source := sources.Find(name)
		switch {
		case source == nil && name != RetireShutdown:
			errs.add(block.label0(), "use one of "+strings.Join(append(sources.Labels(), RetireShutdown), ", "), "unsupported retire source %q", name)
			continue
		case slices.ContainsFunc(out, func(r Retire) bool { return r.Type == name }):
			errs.add(block.label0(), "remove one of them", "duplicate retire block %q", name)
			continue
		case name != RetireShutdown && chosen != "":
			errs.add(block.label0(), "keep the cloud that the machine runs in", "retire %q and retire %q are mutually exclusive", name, chosen)
			continue
		case name != RetireShutdown:
			chosen = name
		}
		var keys cloud.Block
		if source != nil {
			keys = source.Block
		}
		options := parseOptions("retire "+name, block.locator, optionsOf(keys), errs).text
		checkWithCloud(block.locator, keys, options, errs)
		out = append(out, Retire{name, options})
	}
	return out
}

// Retires reports whether there is a retire block with this name.
func (id Identity) Retires(name string) bool {
	return slices.ContainsFunc(id.Retire, func(r Retire) bool { return r.Type == name })
}
