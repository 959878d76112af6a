package publish

import (
	"log/slog"
	"maps"
)

// Request has the settings that are common to all providers.
type Request struct {
	Image      Image
	Name       string            // of the template
	NodeConfig []byte            // node.hcl; empty if the nodes get it from another source
	Tags       map[string]string // from the template
	Log        *slog.Logger
}

// Keys of the tags with the origin of a machine. Providers that do not allow colons use other keys.
const (
	TagDigest  = "strongroom:image-digest"
	TagVersion = "strongroom:image-version"
	TagProfile = "strongroom:profile"
)

// AllTags returns the tags of the template and those with the origin. An image that was already in the cloud has no digest.
func (r Request) AllTags() map[string]string {
	tags := map[string]string{}
	if r.Image.File != "" {
		tags[TagDigest] = r.Image.Digest
	}
	if r.Image.Version != "" {
		tags[TagVersion] = r.Image.Version
	}
	if r.Image.Profile != "" {
		tags[TagProfile] = r.Image.Profile
	}
	maps.Copy(tags, r.Tags)
	return tags
}

// Result is the result of publishing an image.
type Result struct {
	ID        string // of the launch template or scale set; that of the image if there is none
	Image     string // id of the image
	Region    string
	Changed   bool // false if everything existed already
	Terraform any  // Terraform configuration for a dry run
}
