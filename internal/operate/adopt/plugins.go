package adopt

import (
	"cmp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
)

// pluginFolder is where the template expects copies of the plugins, relative to itself.
const pluginFolder = "plugins"

// plugins puts the external plugins of the cluster's catalogue into the image, under their file names and digests.
func (p *planner) plugins() {
	directory := p.old.top.take("plugin_directory")
	for _, own := range []string{"plugin_file_uid", "plugin_file_permissions"} { // the image fixes both
		p.old.top.take(own)
	}
	if len(p.old.take("plugin")) > 0 {
		p.find(Blocker, "plugin", "The configuration declares plugins. A node downloads none, and runs only those in its image.",
			"Add a plugin block for each to "+TemplateFile+", and register them through the API (see imagebuild help plugins).")
	}
	if p.in.Cluster == nil || p.in.Cluster.plugins == nil {
		if directory != "" {
			p.find(Unknown, "plugin_directory", "The plugins in "+directory+" are not known, so the image contains none.",
				"Add --cluster, with a token that may read sys/plugins/catalog.")
		}
		return
	}
	for _, entry := range p.in.Cluster.plugins {
		subject := "plugin " + entry.String()
		if entry.Image != "" {
			p.find(Blocker, subject, "The plugin runs in a container, and a node has no container runtime.",
				"Register the plugin's program from the plugin directory instead, and reload its mounts.")
		} else if err := cmp.Or(entry.Validate(), plugins.Check(append(slices.Clip(p.Plugins), entry.Plugin))); err != nil {
			p.find(Blocker, subject, "An image cannot contain the plugin: "+sentence(strings.ReplaceAll(hints.Render(err), "\n", "; ")),
				"Register it again, with a file of its own directly in the plugin directory. If no mount uses it, deregister it.")
		} else {
			p.Plugins = append(p.Plugins, entry.Plugin)
		}
	}
	var files []string
	for _, plugin := range p.Plugins {
		files = append(files, plugin.Command)
	}
	if len(files) > 0 {
		p.find(Change, "plugins", "The bake needs the programs of the cluster's plugins, and checks them against the digests in the catalogue.",
			"Copy "+list(distinct(files))+" from "+cmp.Or(directory, "the plugin directory")+" on a member to the directory "+
				pluginFolder+" beside "+TemplateFile+". Bake the libraries and files that they use, too (see imagebuild help plugins).")
	}
}
