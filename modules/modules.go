// Package modules embeds the Terraform modules, so that imagebuild applies those of its own release.
package modules

import "embed"

// Files contains one directory for each module.
//
//go:embed */*.tf */*.tftpl
var Files embed.FS
