package stored

import (
	"bytes"
	"encoding/json"
	"slices"
)

// object is a JSON object that keeps the order of its fields, so that a rewrite makes a small diff.
type object []field

type field struct {
	name  string
	value json.RawMessage
}

func parseObject(content []byte) (o object, isObject bool) {
	decoder := json.NewDecoder(bytes.NewReader(content))
	if first, err := decoder.Token(); err != nil || first != json.Delim('{') {
		return nil, false
	}
	for decoder.More() {
		token, err := decoder.Token()
		name, isName := token.(string)
		if err != nil || !isName {
			return nil, false
		}
		var value json.RawMessage
		if err := decoder.Decode(&value); err != nil {
			return nil, false
		}
		o = append(o, field{name, value})
	}
	return o, true
}

func (o object) byName() map[string]json.RawMessage {
	values := make(map[string]json.RawMessage, len(o))
	for _, f := range o {
		values[f.name] = f.value
	}
	return values
}

func (o object) without(name string) object {
	return slices.DeleteFunc(o, func(f field) bool { return fold(f.name) == fold(name) })
}

func (o object) encode() []byte {
	content := []byte{'{'}
	for i, f := range o {
		if i > 0 {
			content = append(content, ',')
		}
		content = append(content, quote(f.name)...)
		content = append(content, ':')
		content = append(content, f.value...)
	}
	return append(content, '}')
}

func quote(s string) []byte {
	quoted, _ := json.Marshal(s) // Every string can be encoded.
	return quoted
}
