// Package baseline compiles the catalogue of controls for a profile. The result is a baseline, in which every value is resolved, and an
// overlay, the files that implement it. Compiling is deterministic and reads no files, clock or network.
package baseline

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// Catalogue contains all controls, with unresolved parameters.
type Catalogue struct {
	Parameters []Parameter
	builtIn    int           // number of parameters before those of site controls; 0 without site controls
	Guide      control.Guide // the recommendations that controls refer to
	guideLines []int         // line of each item
	entries    []entry
	declared   map[string]string // "family memory", "parameter console" → position
	notices    []string          // about what a site's file probably does not mean
	units      fs.FS             // unit files and other files that are copied to nodes unchanged
}

// entry is a control as in the catalogue file; its resources can contain ${parameters}.
type entry struct {
	file      string
	line      int
	id        string
	family    string
	title     string
	severity  control.Severity
	stage     control.Stage
	guide     []string
	refs      []string
	rationale string
	fix       string
	when      map[string][]string
	resources []resourceEntry
	site      bool // a site control, not part of the catalogue
}

// resourceEntry is a resource of a control and the condition for it.
type resourceEntry struct {
	node  *yaml.Node // without when and needs
	when  map[string][]string
	needs string // see [forContainer]
}

// noSource is the error for a control without a reference.
func (e entry) noSource() string {
	if e.site {
		return "no reference: set guide, such as [B4], or refs, such as [\"ACME 12.3\"]"
	}
	return "no reference to the hardening guide: set guide, such as [B4]"
}

type controlFile struct {
	Family     string        `yaml:"family"`
	Parameters []Parameter   `yaml:"parameters"`
	Controls   []controlText `yaml:"controls"`
}

type controlText struct {
	ID        string               `yaml:"id"`
	Title     string               `yaml:"title"`
	Severity  string               `yaml:"severity"`
	Stage     string               `yaml:"stage"`
	Guide     []string             `yaml:"guide"`
	Refs      []string             `yaml:"refs"`
	Rationale string               `yaml:"rationale"`
	Fix       string               `yaml:"fix"`
	When      map[string]yaml.Node `yaml:"when"`
	Needs     string               `yaml:"needs"`
	Resources []yaml.Node          `yaml:"resources"`
}

// Parse reads all *.yaml files of a directory as one catalogue. guide.yaml contains the guide that controls refer to. units are the files
// that the overlay contains unchanged (see Overlay). It returns all errors at once, each with file and line.
func Parse(files fs.FS, units fs.FS) (*Catalogue, error) {
	names, err := fs.Glob(files, "*.yaml")
	if err != nil {
		return nil, err
	}
	c := &Catalogue{units: units, declared: map[string]string{}}
	var errs []error
	for _, name := range names {
		content, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, fmt.Errorf("read catalogue: %s: %w", name, err)
		}
		if name == guideFile {
			errs = append(errs, c.parseGuide(content)...)
			continue
		}
		errs = append(errs, c.parseFile(name, content, nameIsFamily)...)
	}
	if len(errs) == 0 {
		errs = c.uncited() // would report every item of a file that has errors
	}
	errs = append(errs, c.validate(0)...)
	for _, notice := range c.notices { // only a site's file may be doubtful
		errs = append(errs, errors.New(notice))
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return c, nil
}

// place formats a position in a file.
func place(file string, line int) string { return fmt.Sprintf("%s:%d", file, line) }

// nameIsFamily checks that a family of the catalogue has the name of its file.
func nameIsFamily(file, family string) error {
	if want := strings.TrimSuffix(path.Base(file), ".yaml"); family != want {
		return fmt.Errorf("family %q does not match the file name, want %q", family, want)
	}
	return nil
}

// parseFile adds the controls of one file.
func (c *Catalogue) parseFile(name string, content []byte, familyRule func(file, family string) error) []error {
	root, err := document(name, content)
	if err != nil {
		return []error{err}
	}
	var file controlFile
	if err := decodeStrict(root, &file); err != nil {
		return []error{inFile(name, err)}
	}
	c.notices = append(c.notices, cutTexts(name, root)...)
	var errs []error
	if err := familyRule(name, file.Family); err != nil {
		errs = append(errs, fmt.Errorf("%s: %w", place(name, root.Line), err))
	}
	errs = append(errs, c.declare("family", file.Family, place(name, root.Line))...)
	for i, line := range itemLines(root, "parameters") {
		errs = append(errs, c.declare("parameter", file.Parameters[i].Name, place(name, line))...)
	}
	c.Parameters = append(c.Parameters, file.Parameters...)
	lines := itemLines(root, "controls")
	for i, text := range file.Controls {
		e, err := text.entry(name, lines[i], file.Family)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		c.entries = append(c.entries, e)
	}
	return errs
}

// declare records a name that must be unique in the catalogue.
func (c *Catalogue) declare(what, name, at string) []error {
	key := what + " " + name
	if before, taken := c.declared[key]; taken {
		return []error{fmt.Errorf("%s: %s %q already exists at %s: rename it", at, what, name, before)}
	}
	c.declared[key] = at
	return nil
}

// oneLine joins the lines of a text that tables and reports show on one line, such as a title that is written as a block of YAML. A text of one line
// stays as it is, and with it the digest of the baseline.
func oneLine(s string) string {
	if !strings.Contains(s, "\n") {
		return s
	}
	return strings.Join(strings.Fields(s), " ")
}

func (t controlText) entry(file string, line int, family string) (entry, error) {
	at := place(file, line)
	e := entry{
		file: file, line: line, id: t.ID, family: family, title: oneLine(t.Title), severity: control.Severity(t.Severity),
		guide: t.Guide, rationale: strings.TrimSpace(t.Rationale), fix: strings.TrimSpace(t.Fix),
		when: map[string][]string{},
	}
	for _, ref := range t.Refs {
		e.refs = append(e.refs, oneLine(ref))
	}
	var errs []error
	complain := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("%s: control %q: "+format, append([]any{at, t.ID}, args...)...))
	}
	if !control.ValidID(t.ID) {
		complain("id: must be two or more lower-case words with hyphens (such as memory-swap-off)")
	}
	if e.title == "" {
		complain("title is missing")
	}
	if e.severity != control.Must && e.severity != control.Should {
		complain("severity %q is neither must nor should", t.Severity)
	}
	if e.rationale == "" {
		complain("rationale is missing")
	}
	if len(t.Resources) == 0 {
		complain("resources is missing")
	}
	stage, err := control.ParseStage(t.Stage)
	if err != nil {
		complain("%w", err)
	}
	e.stage = stage
	if e.when, err = conditions(t.When); err != nil {
		complain("when %w", err)
	}
	for i := range t.Resources {
		r, err := readResource(&t.Resources[i])
		if err != nil {
			complain("%w", err)
		}
		r.needs = cmp.Or(r.needs, t.Needs)
		if err := checkNeeds(t.ID, r.needs); err != nil {
			complain("%w", err)
		}
		e.resources = append(e.resources, r)
	}
	return e, errors.Join(errs...)
}

// conditions parses a when: fields of a profile with the values that they may have.
func conditions(nodes map[string]yaml.Node) (map[string][]string, error) {
	out := map[string][]string{}
	for name, node := range nodes {
		values, err := oneOrMany(&node)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		out[name] = values
	}
	return out, nil
}

// readResource separates the optional when and needs of a resource from its kind and fields.
func readResource(node *yaml.Node) (resourceEntry, error) {
	kind := *node
	kind.Content = nil
	out := resourceEntry{node: &kind}
	for i := 0; i+1 < len(node.Content); i += 2 {
		if node.Kind == yaml.MappingNode && node.Content[i].Value == "needs" {
			out.needs = node.Content[i+1].Value
			continue
		}
		if node.Kind != yaml.MappingNode || node.Content[i].Value != "when" {
			kind.Content = append(kind.Content, node.Content[i], node.Content[i+1])
			continue
		}
		var when map[string]yaml.Node
		err := decodeStrict(node.Content[i+1], &when)
		if err == nil {
			out.when, err = conditions(when)
		}
		if err != nil {
			return out, fmt.Errorf("line %d: when: %w", node.Line, err)
		}
	}
	if node.Kind != yaml.MappingNode {
		out.node = node
	}
	return out, nil
}

func oneOrMany(n *yaml.Node) ([]string, error) {
	switch n.Kind {
	case yaml.ScalarNode:
		return []string{n.Value}, nil
	case yaml.SequenceNode:
		var out []string
		for _, item := range n.Content {
			if item.Kind != yaml.ScalarNode {
				return nil, fmt.Errorf("line %d: not a scalar", item.Line)
			}
			out = append(out, item.Value)
		}
		return out, nil
	}
	return nil, fmt.Errorf("line %d: neither a scalar nor a list", n.Line)
}

// validate checks that IDs and parameters are unique across files, and that all resources are valid with the default parameters. It skips
// the first controls, which were checked before.
func (c *Catalogue) validate(from int) []error {
	var errs []error
	seen := map[string]string{}
	for _, e := range c.entries {
		at := place(e.file, e.line)
		if before, ok := seen[e.id]; ok {
			errs = append(errs, fmt.Errorf("%s: control %q already exists at %s: rename it", at, e.id, before))
		}
		seen[e.id] = at
	}
	params := map[string]string{}
	for i := range c.Parameters {
		p := &c.Parameters[i]
		params[p.Name] = p.Default
		if err := p.validate(); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", c.declared["parameter "+p.Name], err))
		}
		for _, name := range slices.Sorted(maps.Keys(p.When)) {
			for _, err := range c.impossibleValues(name, p.When[name]) {
				c.notices = append(c.notices, fmt.Sprintf("%s: parameter %s: when: %v", c.declared["parameter "+p.Name], p.Name, hints.Render(err)))
			}
		}
	}
	if err := portsApart(c.Parameters, params); err != nil {
		errs = append(errs, err)
	}
	for _, e := range c.entries[from:] {
		all := []map[string][]string{e.when}
		for _, r := range e.resources {
			all = append(all, r.when)
		}
		for _, when := range all {
			for _, name := range slices.Sorted(maps.Keys(when)) {
				at := fmt.Sprintf("%s: control %q: when", place(e.file, e.line), e.id)
				if err := c.checkCondition(name, when[name]); err != nil {
					errs = append(errs, fmt.Errorf("%s: %w", at, err))
					continue
				}
				for _, err := range c.impossibleValues(name, when[name]) {
					c.notices = append(c.notices, fmt.Sprintf("%s: %v, so that this value selects nothing", at, hints.Render(err)))
				}
			}
		}
		if len(e.guide) == 0 && (!e.site || len(e.refs) == 0) {
			errs = append(errs, fmt.Errorf("%s: control %q: %s", place(e.file, e.line), e.id, e.noSource()))
		}
		for _, id := range e.guide {
			if _, known := c.Guide.Item(id); !known {
				errs = append(errs, fmt.Errorf("%s: control %q: guide item %q is not in %s", place(e.file, e.line), e.id, id, guideFile))
			}
		}
		errs = append(errs, c.validateEntry(e, params)...)
	}
	return errs
}

// checkCondition checks a field of a when.
func (c *Catalogue) checkCondition(name string, values []string) error {
	if !slices.Contains(profileFields, name) {
		if name != privilegedPort && !slices.ContainsFunc(c.Parameters, func(p Parameter) bool { return p.Name == name }) {
			return fmt.Errorf("%q is neither a parameter nor one of %s", name, strings.Join(profileFields, ", "))
		}
		return nil
	}
	if errs := c.impossibleValues(name, values); len(errs) > 0 && len(errs) == len(values) {
		return errs[0]
	}
	return nil
}

// impossibleValues returns an error for each value of a condition that no profile has, such as a misspelled one, or a distribution that a site
// hardens by other means.
func (c *Catalogue) impossibleValues(name string, values []string) []error {
	known, isField := profileValues()[name]
	i := slices.IndexFunc(c.Parameters, func(p Parameter) bool { return p.Name == name })
	var errs []error
	for _, value := range values {
		if name == "layout" {
			value = distribution.LayoutName(value)
		}
		if isField && !slices.Contains(known, value) {
			errs = append(errs, fmt.Errorf("%s %q is not one of %s", name, value, strings.Join(known, ", ")))
		} else if !isField && i >= 0 && value != anyValue {
			if err := c.Parameters[i].Check(value); err != nil {
				errs = append(errs, err)
			}
		}
	}
	return errs
}

// validateEntry resolves a control with the default parameters for the first profile that it applies to, and each of its resources for the
// first profile that the resource applies to.
func (c *Catalogue) validateEntry(e entry, params map[string]string) []error {
	var errs []error
	complain := func(err error) {
		errs = append(errs, fmt.Errorf("%s: control %q: %w", place(e.file, e.line), e.id, err))
	}
	vars, err := c.variablesWhere(params, e.when)
	if err == nil {
		_, err = e.control(vars)
	}
	if err != nil {
		complain(err)
		if vars.texts == nil {
			return errs
		}
	}
	var decoded control.Control
	for _, r := range e.resources {
		vars, err := c.variablesWhere(params, e.when, r.when)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", place(e.file, r.node.Line), err))
			continue
		}
		res, err := decodeResource(r.node, vars)
		if err != nil {
			errs = append(errs, inFile(e.file, err))
			continue
		}
		decoded.Resources = append(decoded.Resources, res)
	}
	if err := e.checkProcedure(decoded); err != nil {
		errs = append(errs, fmt.Errorf("%s: control %q: %w", place(e.file, e.line), e.id, err))
	}
	return errs
}

// variablesWhere returns the variables of the first profile that matches all conditions. It ignores conditions on parameters.
func (c *Catalogue) variablesWhere(params map[string]string, conditions ...map[string][]string) (variables, error) {
	for _, layout := range Layouts {
		distributions := Distributions(layout)
		for _, serverID := range Servers {
			for _, platform := range Platforms {
				for _, d := range distributions {
					p := control.Profile{Server: serverID, Platform: platform, Layout: layout, Distribution: d, Parameters: params}
					if !slices.ContainsFunc(conditions, func(when map[string][]string) bool {
						fields := maps.Clone(when)
						maps.DeleteFunc(fields, func(name string, _ []string) bool { return !slices.Contains(profileFields, name) })
						return !selects(fields, p)
					}) {
						return c.variablesOf(p)
					}
				}
			}
		}
	}
	return variables{}, errors.New("when: no supported profile matches")
}

// checkProcedure ensures that a control with a procedure has no other resources, whose result would hide it, and that its severity and stage
// do not suggest a check.
func (e entry) checkProcedure(decoded control.Control) error {
	procedures := 0
	for _, r := range decoded.Resources {
		if r.Key().Kind == control.KindProcedure {
			procedures++
		}
	}
	switch {
	case procedures == 0:
		return nil
	case procedures < len(decoded.Resources):
		return errors.New("a procedure cannot be combined with other resources: move it to a control of its own")
	case e.severity != control.Should || e.stage != control.StageImage:
		return errors.New("a procedure requires severity should and stage image")
	}
	return nil
}

// profileFields are the names that a when can contain in addition to parameters. family is that of the distribution.
var profileFields = []string{"server", "platform", "layout", "distribution", "family"}

// profileValues returns the values of each profile field.
func profileValues() map[string][]string {
	values := map[string][]string{"server": Servers, "platform": Platforms, "layout": distribution.LayoutNames()}
	for _, d := range distribution.All() {
		values["distribution"] = append(values["distribution"], d.ID)
		if family := string(d.Family); !slices.Contains(values["family"], family) {
			values["family"] = append(values["family"], family)
		}
	}
	return values
}

// decodeResource decodes a "kind: {fields}" entry and resolves its parameters.
func decodeResource(node *yaml.Node, vars variables) (control.Resource, error) {
	if node.Kind != yaml.MappingNode || len(node.Content) != 2 {
		return nil, &lineError{node.Line, errors.New("a resource must be a kind with its fields (- sysctl: {name: …, value: …})")}
	}
	kind := node.Content[0].Value
	res, ok := resource.New(kind)
	if !ok {
		return nil, &lineError{node.Line, fmt.Errorf("unknown kind %q (supported: %s)", kind, strings.Join(resource.KindNames(), ", "))}
	}
	body, err := substitute(node.Content[1], vars)
	if err != nil {
		return nil, err
	}
	if err := decodeStrict(body, res); err != nil {
		return nil, err
	}
	if err := res.Validate(); err != nil {
		return nil, &lineError{node.Line, fmt.Errorf("%s: %w", kind, err)}
	}
	return res, nil
}

// When returns the condition of a control: profile fields and parameters with the values that they may have. It is empty if the control
// applies to all profiles.
func (c *Catalogue) When(id string) map[string][]string {
	for _, e := range c.entries {
		if e.id == id {
			return e.when
		}
	}
	return nil
}

// Heading identifies a control. Its title can contain ${variables}.
type Heading struct {
	ID, Title string
	Severity  control.Severity
}

// Headings lists all controls.
func (c *Catalogue) Headings() []Heading {
	list := make([]Heading, 0, len(c.entries))
	for _, e := range c.entries {
		list = append(list, Heading{e.id, e.title, e.severity})
	}
	return list
}
