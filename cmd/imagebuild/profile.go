package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/profile"
)

// profileFlags are the attributes of a template that choose a profile, as flags.
type profileFlags struct{ profile.Choice }

func (f *profileFlags) register(c *cobra.Command) {
	c.Flags().StringVar(&f.Profile, "profile", "vault/vm", "server and platform")
	c.Flags().StringVar(&f.Layout, "layout", baseline.Layouts[0], "sealed: an image of strongroom-image; installed: a machine of another builder or installer")
	c.Flags().StringVar(&f.Distribution, "distribution", "debian/trixie", "distribution of the node")
	c.Flags().Var(setFlag{&f.Parameters}, "set", "`name=value` of a parameter; can be repeated")
	c.Flags().StringArrayVar(&f.SiteControls, "controls", nil, "`file` with controls of your own; can be repeated")
	c.Flags().StringVar(&f.NodeConfigCA, "node-config-ca", "", "`file` with the CA certificates that nodes trust when they fetch node.hcl, PEM")
	c.Flags().StringVar(&f.Waivers, "waivers", "", "`file` with waivers")
}

// flagOf names the flag for an attribute, where that is not the attribute's name.
var flagOf = map[string]string{profile.Parameters: "set", profile.SiteControls: "controls", profile.NodeConfigCA: "node-config-ca"}

// compile compiles the baseline of the flags.
func (f *profileFlags) compile(c *cobra.Command) (*baseline.Baseline, *baseline.Catalogue, error) {
	catalogue, err := hardening.Load()
	if err != nil {
		return nil, nil, fmt.Errorf("load the catalogue: %w", err)
	}
	b, catalogue, err := f.Compile(catalogue)
	if err == nil {
		for _, notice := range b.Notices {
			c.PrintErrln("imagebuild: " + page.Printable(notice))
		}
		return b, catalogue, nil
	}
	var wrong profile.Errors
	if !errors.As(err, &wrong) {
		return nil, nil, err
	}
	usage := false
	for _, e := range wrong {
		usage = usage || !slices.Contains([]string{profile.NodeConfigCA, profile.SiteControls, profile.Waivers}, e.Attribute) // which name files
		e.Attribute = "--" + cmp.Or(flagOf[e.Attribute], e.Attribute)
	}
	if usage {
		return nil, nil, &usageError{c.CommandPath(), wrong}
	}
	return nil, nil, wrong
}
