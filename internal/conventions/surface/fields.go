package surface

import (
	"encoding"
	"encoding/json"
	"reflect"
	"strings"
)

// mayBeMissing ends the meaning of a field that is not in every document.
const mayBeMissing = ", may be missing"

// Fields adds what a document of a type has, in JSON: "strongroom.baseline/v1 controls[].id" is string.
func Fields(all Promises, document string, t reflect.Type) {
	f := fields{all, map[reflect.Type]bool{}}
	f.of(document+" ", t)
}

type fields struct {
	all    Promises
	inside map[reflect.Type]bool // a type that holds itself ends there
}

func (f fields) of(at string, t reflect.Type) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if word(t) != "" || t.Kind() != reflect.Struct || f.inside[t] {
		return
	}
	f.inside[t] = true
	defer delete(f.inside, t)
	for field := range t.Fields() {
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case field.Anonymous && name == "":
			f.of(at, field.Type)
			continue
		case name == "-" || !field.IsExported():
			continue
		case name == "":
			name = field.Name
		}
		missing := ""
		if strings.Contains(options, "omit") {
			missing = mayBeMissing
		}
		f.value(at+name, missing, field.Type)
	}
}

func (f fields) value(at, missing string, t reflect.Type) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch w := word(t); {
	case w != "":
		f.all[at] = w + missing
	case t.Kind() == reflect.Slice || t.Kind() == reflect.Array:
		f.all[at] = "list" + missing
		f.value(at+"[]", "", t.Elem())
	case t.Kind() == reflect.Map:
		f.all[at] = "object" + missing
		f.value(at+".*", "", t.Elem())
	default:
		f.all[at] = "object" + missing
		f.of(at+".", t)
	}
}

// word is the type of a value that has no fields.
func word(t reflect.Type) string {
	implements := func(i reflect.Type) bool { return t.Implements(i) || reflect.PointerTo(t).Implements(i) }
	switch {
	case implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return "string"
	case implements(reflect.TypeFor[json.Marshaler]()), t.Kind() == reflect.Interface:
		return "anything"
	case t == reflect.TypeFor[[]byte]():
		return "base64"
	}
	switch t.Kind() {
	case reflect.String:
		return "string"
	case reflect.Bool:
		return "boolean"
	case reflect.Struct, reflect.Map, reflect.Slice, reflect.Array:
		return ""
	}
	return "number"
}
