package baseline

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/server"
)

// Supported values of a profile's fields.
var (
	Servers   = server.IDs()
	Platforms = []string{"cloud", "vm", "metal", control.Container}
	Layouts   = distribution.Layouts
)

// Distributions lists the distributions that a layout supports, its default first.
func Distributions(layout string) []string { return distribution.IDs(layout) }

// Baseline contains the controls of a profile, with all values resolved.
type Baseline struct {
	Profile  control.Profile
	Guide    control.Guide // without items in old baselines
	Controls []control.Control
	Waivers  []control.Waiver // sorted by control
	// Notices are warnings about site controls and waivers, each with file and line. They are no part of the document.
	Notices []string
	static  []staticFile
}

// Compile selects and resolves the controls of a profile. Missing parameters have their default value. The result depends only on the
// catalogue and the profile.
func (c *Catalogue) Compile(p control.Profile) (*Baseline, error) {
	resolved, err := c.resolve(p)
	if err != nil {
		return nil, err
	}
	vars, err := c.variablesOf(resolved)
	if err != nil {
		return nil, err
	}
	b := &Baseline{Profile: resolved, Guide: c.Guide, Notices: slices.Concat(c.notices, c.scriptNotices())}
	var statements []statement
	for _, e := range c.entries {
		if !e.applies(resolved) {
			continue
		}
		ctl, err := e.control(vars)
		if err != nil {
			return nil, fmt.Errorf("%s: control %q: %w", place(e.file, e.line), e.id, err)
		}
		for _, r := range e.resources {
			if !selects(r.when, resolved) {
				continue
			}
			n := r.node
			res, err := decodeResource(n, vars)
			if err != nil {
				return nil, inFile(e.file, err)
			}
			if resolved.Platform == control.Container {
				res = forContainer(res, r.needs)
			}
			statements = append(statements, statement{e.id, place(e.file, n.Line), e.site, res})
			ctl.Resources = append(ctl.Resources, res)
		}
		if len(ctl.Resources) == 0 {
			return nil, fmt.Errorf("%s: control %q: no resource applies to this profile: add the condition (when) to the control itself", place(e.file, e.line), e.id)
		}
		b.Controls = append(b.Controls, ctl)
	}
	slices.SortFunc(b.Controls, func(a, z control.Control) int {
		return cmp.Or(strings.Compare(a.Family, z.Family), strings.Compare(a.ID, z.ID))
	})
	b.static, err = readStatic(c.units, resolved)
	if err != nil {
		return nil, err
	}
	if err := statedOnce(statements); err != nil {
		return nil, err
	}
	tree, err := b.render()
	if err != nil {
		return nil, err
	}
	if err := checkClashes(statements, tree, resolved); err != nil {
		return nil, err
	}
	b.complete(tree.Fragments())
	return b, nil
}

// complete gives the resources that depend on the files of the overlay what they need.
func (b *Baseline) complete(files []overlay.Fragment) {
	for _, c := range b.Controls {
		for i, r := range c.Resources {
			if incomplete, ok := r.(control.Completer); ok {
				c.Resources[i] = incomplete.Complete(files)
			}
		}
	}
}

// ErrStatedTwice reports that two controls contain the same resource.
var ErrStatedTwice = errors.New("duplicate resource")

// statement is the control that contains a resource, and its position.
type statement struct {
	control, place string
	site           bool
	resource       control.Resource
}

// statedOnce refuses two resources with the same key, unless a site repeats one of the catalogue with the same fields.
func statedOnce(statements []statement) error {
	last := map[control.Key]statement{}
	for _, s := range statements {
		key := s.resource.Key()
		other, taken := last[key]
		last[key] = s
		if !taken {
			continue
		}
		repeatsCatalogue := s.site && !other.site && reflect.DeepEqual(s.resource, other.resource)
		if !repeatsCatalogue {
			return fmt.Errorf("%s: %w: %s is in control %s and in control %s (%s): rename or remove it",
				s.place, ErrStatedTwice, key, s.control, other.control, other.place)
		}
	}
	return nil
}

// control returns the control with resolved texts, without its resources.
func (e entry) control(vars variables) (control.Control, error) {
	var errs []error
	text := func(s string) string {
		filled, err := vars.fill(s)
		errs = append(errs, err)
		return filled
	}
	c := control.Control{
		ID: e.id, Family: e.family, Title: text(e.title), Severity: e.severity, Stage: e.stage,
		Guide: e.guide, Refs: e.refs, Rationale: text(e.rationale), Fix: text(e.fix),
	}
	return c, errors.Join(errs...)
}

func (c *Catalogue) resolve(p control.Profile) (control.Profile, error) {
	var errs []error
	one := func(field, value string, known []string) {
		if !slices.Contains(known, value) {
			errs = append(errs, fmt.Errorf("%s %q is not one of %s", field, value, strings.Join(known, ", ")))
		}
	}
	one("server", p.Server, Servers)
	one("platform", p.Platform, Platforms)
	p.Layout = distribution.StoredLayout(p.Layout)
	d, err := distribution.Find(p.Layout, p.Distribution)
	errs = append(errs, err, checkContainer(p))

	values := map[string]string{}
	declared := map[string]bool{}
	for _, param := range c.Parameters {
		declared[param.Name] = true
		values[param.Name] = param.canonical(cmp.Or(d.Defaults[param.Name], param.Default))
		if v, ok := p.Parameters[param.Name]; ok {
			values[param.Name] = param.canonical(v)
			if err := param.checkFor(p, v); err != nil {
				errs = append(errs, err)
			}
		}
	}
	errs = append(errs, portsApart(c.Parameters, values), checkRequired(c.Parameters, values))
	for _, name := range slices.Sorted(maps.Keys(p.Parameters)) {
		if !declared[name] {
			errs = append(errs, fmt.Errorf("unknown parameter %q (supported: %s)", name, strings.Join(slices.Sorted(maps.Keys(declared)), ", ")))
		}
	}
	p.Parameters = values
	return p, errors.Join(errs...)
}

func (e entry) applies(p control.Profile) bool { return selects(e.when, p) }

// anyValue in a condition matches every value of a parameter that is not empty.
const anyValue = "*"

// selects reports whether a profile matches a condition.
func selects(when map[string][]string, p control.Profile) bool {
	for name, allowed := range when {
		value := p.Parameters[name]
		switch name {
		case "server":
			value = p.Server
		case "platform":
			value = p.Platform
		case "layout":
			// A condition may spell the layout either way.
			if value = p.Layout; !slices.Contains(allowed, value) {
				value = distribution.LayoutName(value)
			}
		case "distribution":
			value = p.Distribution
		case "family":
			value = string(distribution.FamilyOf(p.Distribution))
		case privilegedPort:
			value = "off"
			if slices.Contains(httpsPorts, p.Parameters["api_port"]) || slices.Contains(httpsPorts, p.Parameters["cluster_port"]) {
				value = "on"
			}
		}
		if !slices.Contains(allowed, value) && (value == "" || !slices.Contains(allowed, anyValue)) {
			return false
		}
	}
	return true
}

// Find returns a control by its ID.
func (b *Baseline) Find(id string) (control.Control, bool) {
	for _, c := range b.Controls {
		if c.ID == id {
			return c, true
		}
	}
	return control.Control{}, false
}
