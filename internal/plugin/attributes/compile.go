package attributes

import (
	"cmp"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/profile"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// Compiled is a valid configuration, rendered for one layout and distribution.
type Compiled struct {
	Profile       control.Profile
	Digest        string // of the baseline
	Overlay       *overlay.Tree
	OverlayDigest string
	Notices       []string // of the site controls and waivers
}

// Defaults fills in what a template may leave out.
func (c *Hardening) Defaults(wrong *packer.Errors) {
	c.ImageName = cmp.Or(c.ImageName, "strongroom")
	c.checkServer(wrong)
	c.Profile = cmp.Or(c.Profile, c.Server().ID+"/vm")
	if c.ImageVersion == "" {
		wrong.Add("image_version", "is required, such as \"1.4.0\"")
	}
	packer.CheckQuoted(wrong, "image_version", c.ImageVersion)
}

// Compile resolves the baseline and renders the overlay: a parameter that does not exist is
// found by `packer validate`.
func (c *Hardening) Compile(load func() (*baseline.Catalogue, error), layout, distribution string, wrong *packer.Errors) Compiled {
	catalogue, err := load()
	if err != nil {
		wrong.Add("catalogue", "%w", err)
		return Compiled{}
	}
	choice := profile.Choice{
		Profile: c.Profile, Layout: layout, Distribution: distribution, Parameters: c.withPrograms(wrong), NodeConfigCA: c.NodeConfigCA,
		SiteControls: c.SiteControls, Waivers: c.Waivers,
	}
	product := c.Server()
	if server, platform, err := profile.Parse(c.Profile); err == nil && server != product.ID && c.blocks()[product.ID] != nil {
		wrong.Add("profile", "%q does not match the block %s: use %q, or remove the profile", c.Profile, product.ID, product.ID+"/"+platform)
		choice.Profile = product.ID + "/" + platform
	}
	compiled, _, err := choice.Compile(catalogue)
	if err != nil {
		wrong.Append(packer.Split(err)...)
		return Compiled{}
	}
	c.allowLeaks(compiled, wrong)
	s := Compiled{Profile: compiled.Profile, Notices: compiled.Notices}
	if s.Digest, err = compiled.Digest(); err != nil {
		wrong.Add("catalogue", "%w", err)
		return Compiled{}
	}
	if s.Overlay, err = compiled.Overlay(); err != nil {
		wrong.AddEach("catalogue", err)
		return Compiled{}
	}
	if s.OverlayDigest, err = s.Overlay.Digest(); err != nil {
		wrong.Add("catalogue", "%w", err)
	}
	return s
}
