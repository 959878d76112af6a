package docstest

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// KeyColumns are the columns of a table of [Keys].
var KeyColumns = []string{"Key", "Value", "Default", "Meaning"}

// Keys returns an item for each key and block of a file whose schema was derived from the struct T. The paths of the
// items begin with the name of the file.
func Keys[T any](file string, schema hclfile.Schema) []Item {
	return keysOf(file, "", schema, fieldsOf(reflect.TypeFor[T]()))
}

// fields are the tagged fields of a struct, by their names in HCL. They state the ranges, which a schema hides in its
// formats. A key that comes from a table has no field.
type fields map[string]reflect.StructField

func fieldsOf(t reflect.Type) fields {
	if t == nil {
		return nil
	}
	if t.Kind() != reflect.Struct {
		t = t.Elem()
	}
	all := fields{}
	for _, f := range reflect.VisibleFields(t) {
		name, role, _ := strings.Cut(f.Tag.Get("hcl"), ",")
		if role != "label" {
			all[name] = f
		}
	}
	return all
}

func keysOf(path, owner string, s hclfile.Schema, tagged fields) []Item {
	var items []Item
	for _, k := range s.Keys {
		facts := []string{valueOf(k, tagged[k.Name]), defaultOf(k, tagged[k.Name])}
		items = append(items, Item{Name: k.Name, Path: path, Owner: owner, Facts: facts})
	}
	for _, b := range s.Blocks {
		items = append(items, Item{Name: b.Name, Path: path, Owner: owner, Facts: factsOfBlock(b)})
		items = append(items, keysOf(path+" "+b.Name, b.Name, b, fieldsOf(tagged[b.Name].Type))...)
	}
	for _, kind := range s.Kinds.List {
		labelled := fmt.Sprintf("%s %q", s.Name, kind.Name)
		items = append(items, keysOf(path+" "+kind.Name, labelled, kind, fieldsOf(tagged[kind.Name].Type))...)
	}
	return items
}

func valueOf(k hclfile.Key, f reflect.StructField) string {
	low := f.Tag.Get("min")
	high := f.Tag.Get("max")
	switch {
	case k.Type == hclfile.Bool:
		return "boolean"
	case k.Type == hclfile.Object:
		return "object"
	case k.Type == hclfile.List && k.OneOf != nil:
		return "list of " + Quoted(k.OneOf...)
	case k.Type == hclfile.List:
		return "list"
	case k.OneOf != nil:
		return Quoted(k.OneOf...)
	case high != "":
		return Quoted(low) + " to " + Quoted(high)
	}
	return "text"
}

func defaultOf(k hclfile.Key, f reflect.StructField) string {
	switch {
	case k.Required:
		return "required"
	case k.Default != "":
		return Quoted(k.Default)
	case k.Type == hclfile.Bool && f.Type != nil: // Without a field, an absent key stays unset, and need not mean false.
		return Quoted("false")
	}
	return ""
}

func factsOfBlock(b hclfile.Schema) []string {
	value := "block"
	if b.Repeated {
		value = "blocks"
	}
	var labels []string
	for _, kind := range b.Kinds.List {
		labels = append(labels, kind.Name)
	}
	slices.Sort(labels)
	if labels != nil {
		value += ": " + Quoted(labels...)
	} else if b.Labelled {
		value = "named " + value
	}
	if b.Required {
		return []string{value, "required"}
	}
	return []string{value, ""}
}
