package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/profile"
)

// profileFlags are the attributes of a template that choose a profile, as flags.
type profileFlags struct{ profile.Choice }

func (f *profileFlags) register(c *cobra.Command) {
	c.Flags().StringVar(&f.Layout, "layout", distribution.LayoutName(distribution.Immutable),
		"`LAYOUT` of the node: immutable for an image that Strongroom bakes, installed for a machine that it hardens")
	commandline.Complete(c, "layout", distribution.LayoutNames()...)
	f.registerWithoutLayout(c)
}

func (f *profileFlags) registerWithoutLayout(c *cobra.Command) {
	c.Flags().StringVar(&f.Profile, "profile", "vault/vm",
		"`SERVER/PLATFORM`, where the server is vault or openbao and the platform is cloud, vm, metal or container")
	c.Flags().StringVar(&f.Distribution, "distribution", "debian/trixie", "Linux `DISTRIBUTION` of the node")
	c.Flags().Var(setFlag{&f.Parameters}, "set", "set a parameter, as `NAME=VALUE`; can be repeated")
	c.Flags().StringArrayVar(&f.SiteControls, "controls", nil, "add your own controls from `FILE`; can be repeated")
	c.Flags().StringVar(&f.NodeConfigCA, "node-config-ca", "",
		"PEM `FILE` with the CA certificates that nodes trust when they fetch node.hcl")
	c.Flags().StringVar(&f.Waivers, "waivers", "", "`FILE` with waivers, which accept the failure of a control until a date")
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
