package docstest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// Item is something that the code defines and a table lists, such as a key or a metric.
type Item struct {
	Name  string
	Facts []string // the cells between the name and the description
	Help  string   // the code's own description, which the source can continue

	// Path is the place of an item whose name is not unique, such as "seal transit". The name of its table is a regular
	// expression for the path, so that blocks with the same keys can share a table.
	Path string
	// Owner names that place in the header of the table.
	Owner string
}

// Source decodes docs/reference/source/PAGE.yaml.
func Source(t testing.TB, page string, into any) {
	t.Helper()
	file := filepath.Join(tooltest.Root(t), "docs/reference/source", page+".yaml")
	decoder := yaml.NewDecoder(bytes.NewReader(must.Get(os.ReadFile(file))))
	decoder.KnownFields(true)
	if err := decoder.Decode(into); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
}

// Tables joins the items with the [Source] of a page, which orders them into tables and describes them. It fails
// unless the source describes each item exactly once, and nothing else.
func Tables(t testing.TB, page string, columns []string, items []Item) Regions {
	t.Helper()
	var source map[string]descriptions
	Source(t, page, &source)
	regions, err := join(source, columns, items)
	if err != nil {
		t.Fatalf("docs/reference/source/%s.yaml:\n%v", page, err)
	}
	return regions
}

// descriptions are a mapping from names to texts that keeps its order.
type descriptions struct {
	names []string
	texts map[string]string
}

func (d *descriptions) UnmarshalYAML(mapping *yaml.Node) error {
	for pair := range slices.Chunk(mapping.Content, 2) {
		d.names = append(d.names, pair[0].Value)
	}
	return mapping.Decode(&d.texts)
}

func join(source map[string]descriptions, columns []string, items []Item) (Regions, error) {
	var errs []error
	regions := Regions{}
	left := slices.Clone(items)
	for _, table := range slices.Sorted(maps.Keys(source)) {
		paths, err := regexp.Compile("^(" + table + ")?$")
		if err != nil {
			return nil, err
		}
		var rows strings.Builder
		var listed []Item
		for _, name := range source[table].names {
			meant := func(item Item) bool { return item.Name == name && paths.MatchString(item.Path) }
			found := slices.DeleteFunc(slices.Clone(left), func(item Item) bool { return !meant(item) })
			left = slices.DeleteFunc(left, meant)
			listed = append(listed, found...)
			row, err := sharedRow(found, source[table].texts[name])
			if err != nil {
				errs = append(errs, fmt.Errorf("%s: %s %w", table, name, err))
			}
			rows.WriteString(row)
		}
		regions[table] = headerWithOwners(columns, listed) + rows.String()
	}
	for _, item := range left {
		errs = append(errs, fmt.Errorf("%s is missing: describe it", strings.TrimSpace(item.Path+" "+item.Name)))
	}
	return regions, errors.Join(errs...)
}

// sharedRow returns the one row that is true of all the items.
func sharedRow(items []Item, text string) (string, error) {
	if len(items) == 0 {
		return "", errors.New("is not in the code, or is described twice")
	}
	first := items[0]
	for _, other := range items[1:] {
		if !slices.Equal(first.Facts, other.Facts) {
			return "", fmt.Errorf("differs between %q and %q: give each a table", first.Path, other.Path)
		}
	}
	description := strings.TrimSpace(first.Help + " " + text)
	if description == "" {
		return "", errors.New("has no description")
	}
	return Row(slices.Concat([]string{Quoted(first.Name)}, first.Facts, []string{description})...), nil
}

// headerWithOwners names the owners of the items in the first column, if there are few enough to fit.
func headerWithOwners(columns []string, items []Item) string {
	var owners []string
	for _, item := range items {
		if item.Owner != "" && !slices.Contains(owners, item.Owner) {
			owners = append(owners, item.Owner)
		}
	}
	columns = slices.Clone(columns)
	if len(owners) > 0 && len(owners) <= 3 {
		columns[0] += " of " + Quoted(owners...)
	}
	return Header(columns...)
}
