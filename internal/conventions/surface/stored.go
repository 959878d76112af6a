package surface

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/base/stored"
)

// Rewrite has the product read a document and store it again, and returns what was stored.
type Rewrite func(content []byte) ([]byte, error)

// Stored holds a rewrite to the rules of package stored, with a file of [Data]: the file is read whole, its fields and
// those of a later release survive, the result states its version, and a later version is refused.
func Stored[T any](t testing.TB, name string, format stored.Format[T], rewrite Rewrite) {
	t.Helper()
	sample := Data(t, name)
	value, err := format.Decode(sample)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	document := decode(t, sample)
	fields, _ := document.(map[string]any)
	delete(fields, "schema")
	for _, what := range lost("", document, decode(t, encode(t, value))) {
		t.Errorf("the released %s is not read whole: %s", name, what)
	}

	document = decode(t, sample)
	for _, record := range records[T](document) {
		record.(map[string]any)["of_a_later_release"] = []any{"kept"}
	}
	before := encode(t, document)
	after, err := rewrite(before)
	if err != nil || bytes.Equal(before, after) {
		t.Fatalf("%s was not rewritten: %v", name, err)
	}
	for _, what := range lost("", document, decode(t, after)) {
		t.Errorf("a rewrite of %s loses a field: %s", name, what)
	}
	fields, _ = decode(t, after).(map[string]any)
	if states := fields["schema"] == format.Schema; states == format.Implicit {
		t.Errorf("a rewrite of %s has the schema %v", name, fields["schema"])
	}

	newer := map[string]string{"schema": path.Dir(format.Schema) + "/v999"}
	if _, err := rewrite(encode(t, newer)); !errors.Is(err, stored.ErrNewer) {
		t.Errorf("a later version of %s: got %v", name, err)
	}
}

// records returns the outermost objects that can gain a field.
func records[T any](document any) []any {
	switch reflect.TypeFor[T]().Kind() {
	case reflect.Slice:
		return document.([]any)
	case reflect.Map:
		return slices.Collect(maps.Values(document.(map[string]any)))
	}
	return []any{document}
}

// InFile is the [Rewrite] of a function that replaces a file.
func InFile(file string, replace func() error) Rewrite {
	return func(content []byte) ([]byte, error) {
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			return nil, err
		}
		if err := os.WriteFile(file, content, 0o600); err != nil {
			return nil, err
		}
		if err := replace(); err != nil {
			return nil, err
		}
		return os.ReadFile(file)
	}
}

// Value returns the content of a file of [Data].
func Value[T any](t testing.TB, name string) (value T) {
	t.Helper()
	if err := json.Unmarshal(Data(t, name), &value); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return value
}

// Shape holds a command's output to have each field of a file of [Data], with the same type. The values may differ.
func Shape(t testing.TB, name string, output []byte) {
	t.Helper()
	for _, what := range lost("", shape(decode(t, Data(t, name))), shape(decode(t, output))) {
		t.Errorf("the output differs from the released %s: %s", name, what)
	}
}

// shape replaces values other than a schema by their types, and keeps one element of each list.
func shape(value any) any {
	switch value := value.(type) {
	case map[string]any:
		for name, field := range value {
			if name != "schema" {
				value[name] = shape(field)
			}
		}
		return value
	case []any:
		list := map[string]any{"(list)": true}
		if len(value) > 0 {
			list["[]"] = shape(value[0])
		}
		return list
	}
	return reflect.TypeOf(value)
}

func encode(t testing.TB, value any) []byte {
	t.Helper()
	content, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return content
}
