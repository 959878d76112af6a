package adopt

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
)

// templateText takes the default of the version, the product, the profile, the parameters and the plugins.
const templateText = `# Written by imagebuild adopt. It bakes the image for the node.hcl beside it. For the attributes, see imagebuild help packer.

packer {
  required_version = ">= 1.12.0"

  required_plugins {
    strongroom = {
      source = "github.com/strongroom/strongroom"
      version = ">= 0.1.0"
    }
  }
}

variable "server_version" {
  type = string
  description = "The release that the cluster runs, with its edition. Upgrade after the move, so that the way back stays open."
%[1]s}

variable "image_version" {
  type = string
  default = "1.0.0"
  description = "The version that the image carries, and that a rollout compares."
}

data "strongroom-release" "server" {
  product = "%[2]s"
  version = var.server_version
}

source "strongroom-image" "node" {
  image_name = "strongroom-%[2]s"
  image_version = var.image_version
  profile = %[3]s

  # These values keep the behaviour of the cluster. "imagebuild controls" describes them.
  parameters = {
%[4]s  }

  %[2]s {
    binary = data.strongroom-release.server.path
    sha256 = data.strongroom-release.server.sha256
  }
%[5]s
  output_directory = "out/image"
}

build {
  sources = ["source.strongroom-image.node"]
}
`

// The name of a plugin's file has no character that needs an escape.
const pluginText = `
  plugin {
    name = %s
    type = %s
%s    source = "${path.root}/` + pluginFolder + `/%s"
    command = %s
    sha256 = %s
  }
`

func (p *planner) renderTemplate() {
	optional := func(name, value string) string {
		if value == "" {
			return ""
		}
		return name + " = " + quote(value) + "\n"
	}
	var parameters, blocks strings.Builder
	for _, name := range slices.Sorted(maps.Keys(p.Parameters)) {
		parameters.WriteString(name + " = " + quote(p.Parameters[name]) + "\n")
	}
	for _, plugin := range p.Plugins {
		fmt.Fprintf(&blocks, pluginText, quote(plugin.Name), quote(plugin.Type), optional("version", plugin.Version),
			plugin.Command, quote(plugin.Command), quote(plugin.SHA256))
	}
	p.Template = hclwrite.Format(fmt.Appendf(nil, templateText,
		optional("default", p.Version), p.Server, quote(p.Profile), &parameters, &blocks))
}
