// Package profile compiles what a user chose, by the attributes of a Packer template or by flags, into a baseline.
package profile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
)

// Choice is a profile with everything that a user may add to it.
type Choice struct {
	Profile      string // server and platform: "vault/vm"
	Layout       string
	Distribution string
	Parameters   map[string]string
	NodeConfigCA string   // path of a PEM file, for the parameter of that name
	SiteControls []string // paths of files with controls of the user's own
	Waivers      string   // path of a file
}

// Names of a template's attributes that errors are about.
const (
	Attribute    = "profile"
	Layout       = "layout"
	Distribution = "distribution"
	Parameters   = "parameters"
	NodeConfigCA = "node_config_ca"
	SiteControls = "site_controls"
	Waivers      = "waivers"
)

// Error is a mistake in one attribute.
type Error struct {
	Attribute string
	Err       error
}

func (e *Error) Error() string { return e.Attribute + ": " + e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }

// Errors are all mistakes of a choice.
type Errors []*Error

func (all Errors) Error() string { return errors.Join(all.Unwrap()...).Error() }

func (all Errors) Unwrap() []error {
	out := make([]error, len(all))
	for i, err := range all {
		out[i] = err
	}
	return out
}

// Parse splits a profile into server and platform.
func Parse(profile string) (server, platform string, err error) {
	server, platform, _ = strings.Cut(profile, "/")
	if !slices.Contains(baseline.Servers, server) || !slices.Contains(baseline.Platforms, platform) {
		return "", "", fmt.Errorf("%q is not a server (%s) and a platform (%s), such as \"vault/vm\"",
			profile, strings.Join(baseline.Servers, ", "), strings.Join(baseline.Platforms, ", "))
	}
	return server, platform, nil
}

// Compile reads the files of a choice and compiles its baseline. It also returns the catalogue that it used, which has the user's own controls
// too. Mistakes are reported as [Errors].
func (c Choice) Compile(catalogue *baseline.Catalogue) (*baseline.Baseline, *baseline.Catalogue, error) {
	var all Errors
	add := func(attribute string, err error) {
		for _, err := range split(err) {
			all = append(all, &Error{attribute, err})
		}
	}
	p := control.Profile{Layout: distribution.StoredLayout(c.Layout), Distribution: c.Distribution}
	var err error
	// With a valid profile in the place of one that is not, the parameters can still be checked.
	if p.Server, p.Platform, err = Parse(c.Profile); err != nil {
		add(Attribute, err)
		p.Server, p.Platform = baseline.Servers[0], baseline.Platforms[0]
	}
	if _, err := distribution.Find(c.Layout, c.Distribution); err != nil {
		if unknown, ok := errors.AsType[*distribution.UnknownError](err); ok {
			err = unknown.Err // The attribute says what is unknown.
		}
		if slices.Contains(baseline.Layouts, p.Layout) {
			add(Distribution, err)
		} else {
			add(Layout, err)
			p.Layout = baseline.Layouts[0]
		}
		p.Distribution = baseline.Distributions(p.Layout)[0]
	}
	if p.Parameters, err = c.parameters(); err != nil {
		add(NodeConfigCA, err)
	}
	site, err := baseline.ReadFiles(c.SiteControls, text.ReadFile)
	if err == nil {
		catalogue, err = catalogue.With(site...)
	}
	if err != nil {
		add(SiteControls, err)
		return nil, nil, all
	}
	b, err := catalogue.Compile(p)
	switch {
	case errors.Is(err, baseline.ErrStatedTwice): // ours never do
		add(SiteControls, err)
	case err != nil:
		for _, err := range split(err) {
			add(c.attributeOf(err))
		}
	default:
		add(Waivers, c.waive(b))
	}
	if len(all) > 0 {
		return nil, nil, all
	}
	return b, catalogue, nil
}

// attributeOf returns the attribute that has caused an error of the compilation, and the error to show with it.
func (c Choice) attributeOf(err error) (string, error) {
	invalid, ok := err.(*baseline.ValueError)
	switch {
	case !ok:
		return Parameters, err
	case invalid.Parameter == NodeConfigCA && c.NodeConfigCA != "":
		return NodeConfigCA, fmt.Errorf("%s: %w", c.NodeConfigCA, invalid.Err)
	}
	return Parameters, fmt.Errorf("%s: %w", invalid.Parameter, invalid.Err)
}

// parameters are those of the choice with the certificates of NodeConfigCA.
func (c Choice) parameters() (map[string]string, error) {
	if c.NodeConfigCA == "" {
		return c.Parameters, nil
	}
	content, err := text.ReadFile(c.NodeConfigCA)
	switch {
	case err != nil:
		return c.Parameters, err
	case len(content) == 0:
		return c.Parameters, fmt.Errorf("%s is empty: leave it out when no server may hand out node.hcl", c.NodeConfigCA)
	case c.Parameters[NodeConfigCA] != "":
		return c.Parameters, errors.New("it is given as a parameter too: leave one out")
	}
	// Read here, so that errors name the file and its line.
	certs, err := certificates.Parse(content)
	if err != nil {
		return c.Parameters, fmt.Errorf("%s: %w", c.NodeConfigCA, err)
	}
	all := map[string]string{}
	maps.Copy(all, c.Parameters)
	all[NodeConfigCA] = string(certificates.Encode(certs))
	return all, nil
}

// waive adds the waivers to the baseline. One that has expired by this machine's clock is a mistake.
func (c Choice) waive(b *baseline.Baseline) error {
	if c.Waivers == "" {
		return nil
	}
	content, err := text.ReadFile(c.Waivers)
	if err != nil {
		return err
	}
	waivers, err := baseline.ParseWaivers(c.Waivers, content)
	if err != nil {
		return err
	}
	return b.Waive(waivers, control.Lapsed(time.Now()))
}

// split undoes [errors.Join].
func split(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var all []error
		for _, inner := range joined.Unwrap() {
			all = append(all, split(inner)...)
		}
		return all
	}
	if err == nil {
		return nil
	}
	return []error{err}
}
