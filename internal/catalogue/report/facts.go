package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

// name is the id of the node or machine; an image that was never booted has only the image's name.
func (h Host) name() string {
	return cmp.Or(h.NodeID, h.MachineID, h.ImageID, "host")
}

// title names the host for people.
func (d *Document) title() string {
	if d.existing() {
		return cmp.Or(d.Host.Hostname, d.Host.name())
	}
	return names.Node(d.Host.Hostname, d.Host.name())
}

// existing reports whether the host was checked by effects, because it has no baseline.
func (d *Document) existing() bool { return d.Profile.Layout == unmanaged.Layout }

// profile describes what the baseline was compiled for. Programs get the stored value of the layout, people its name.
func (d *Document) profile(layout string) string {
	if d.existing() {
		return "a host without a baseline"
	}
	return d.Profile.Server + "/" + d.Profile.Platform + ", " + layout + ", " + d.Profile.Distribution
}

// warning returns what a reader must know even if the verdict is a pass, or "".
func (d *Document) warning() string {
	if d.Profile.Platform == control.Container {
		return control.ContainerWarning
	}
	return ""
}

// property is one fact about a run as a whole.
type property struct{ name, value string }

// facts lists the properties of the host, the run and the baseline, the most useful first. Empty
// ones are left out, and all are printable.
func (d *Document) facts() []property {
	all := []property{
		{"verdict", string(d.Verdict)},
		{"warning", d.warning()},
		{"stage", d.Stage.String()},
		{"cluster", d.Node.Cluster},
		{"node-id", d.Host.NodeID},
		{"machine-id", d.Host.MachineID},
		{"image-id", d.Host.ImageID},
		{"image-version", d.Host.ImageVersion},
		{"root-hash", d.Host.RootHash},
		{"kernel", d.Host.Kernel},
		{"platform", d.Host.Platform},
		{"virtualization", d.Host.Virtualization},
		{"baseline", d.Baseline},
		{"profile", d.profile(d.Profile.Layout)},
	}
	if server := d.Server(d.Started); server.Version != "" {
		all = append(all, property{"server", server.Release()}, property{"server-support", server.SupportInWords()})
	}
	if d.Join != nil {
		all = append(all, property{"join", d.Join.State}, property{"join-reason", d.Join.Reason}, property{"join-hint", d.Join.Hint})
	}
	if d.Source.Name != "" {
		all = append(all, property{"guide", d.Source.Name + ", revision of " + d.Source.Revision})
	}
	items := d.Assess()
	for _, r := range Results {
		all = append(all, property{"guide." + string(r), strings.Join(WithResult(items, r), " ")})
	}
	for _, name := range slices.Sorted(maps.Keys(d.Profile.Parameters)) {
		value := d.Profile.Parameters[name]
		if lines := strings.Count(value, "\n"); lines > 0 {
			value = fmt.Sprintf("%d lines, in the baseline", lines) // certificates
		}
		all = append(all, property{"parameter." + name, value})
	}
	all = append(all, property{"tool", d.Tool.Name + " " + d.Tool.Version})
	all = slices.DeleteFunc(all, func(p property) bool { return p.value == "" })
	for i, p := range all {
		all[i] = property{page.Printable(p.name), page.Printable(p.value)}
	}
	return all
}
