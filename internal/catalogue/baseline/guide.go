package baseline

import (
	"errors"
	"fmt"
	"regexp"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// guideFile is the catalogue file with the guide.
const guideFile = "guide.yaml"

var guideID = map[control.GuideLevel]*regexp.Regexp{
	control.GuideBaseline: regexp.MustCompile(`^B[1-9][0-9]?$`),
	control.GuideExtended: regexp.MustCompile(`^E[1-9][0-9]?$`),
}

// ParseGuide reads guide.yaml alone.
func ParseGuide(content []byte) (control.Guide, error) {
	var c Catalogue
	errs := c.parseGuide(content)
	return c.Guide, errors.Join(errs...)
}

func (c *Catalogue) parseGuide(content []byte) []error {
	root, err := document(guideFile, content)
	if err != nil {
		return []error{err}
	}
	if err := decodeStrict(root, &c.Guide); err != nil {
		return []error{inFile(guideFile, err)}
	}
	var errs []error
	complain := func(line int, format string, args ...any) {
		errs = append(errs, fmt.Errorf("%s: "+format, append([]any{place(guideFile, line)}, args...)...))
	}
	if c.Guide.Name == "" || c.Guide.Revision == "" || c.Guide.URL == "" {
		complain(root.Line, "name, revision and url are required")
	}
	seen := map[string]int{}
	c.guideLines = itemLines(root, "items")
	for i, line := range c.guideLines {
		item := c.Guide.Items[i]
		if before, dup := seen[item.ID]; dup {
			complain(line, "item %q already exists in line %d", item.ID, before)
		}
		seen[item.ID] = line
		switch pattern, known := guideID[item.Level]; {
		case !known:
			complain(line, "item %q: level %q is neither baseline nor extended", item.ID, item.Level)
		case !pattern.MatchString(item.ID):
			complain(line, "item %q: id does not match %s, as required for level %s", item.ID, pattern, item.Level)
		}
		if item.Title == "" || item.Asks == "" {
			complain(line, "item %q: title and asks are required", item.ID)
		}
	}
	return errs
}

// itemLines returns the first line of each entry of a list.
func itemLines(root *yaml.Node, list string) []int {
	var lines []int
	for i := 0; i+1 < len(root.Content); i += 2 {
		if root.Content[i].Value == list {
			for _, item := range root.Content[i+1].Content {
				lines = append(lines, item.Line)
			}
		}
	}
	return lines
}

// uncited returns an error for each item of the guide without a control. Recommendations that cannot be checked on a host need a
// procedure.
func (c *Catalogue) uncited() []error {
	cited := map[string]bool{}
	for _, e := range c.entries {
		for _, id := range e.guide {
			cited[id] = true
		}
	}
	var errs []error
	for i, item := range c.Guide.Items {
		if !cited[item.ID] {
			errs = append(errs, fmt.Errorf("%s: no control refers to item %s: add a control, or a procedure if it cannot be checked on a host",
				place(guideFile, c.guideLines[i]), item.ID))
		}
	}
	return errs
}
