package stored

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// merger merges three versions of a JSON value:
//
//   - previous is what was stored;
//   - known is previous after it was decoded and encoded again, and so lacks the unknown fields;
//   - next is what the program wants to store.
//
// The result is next, with the fields that only previous has.
type merger struct {
	identity []string
}

func (m merger) merge(previous, known, next []byte) []byte {
	switch next[0] {
	case '{':
		return m.mergeObjects(previous, known, next)
	case '[':
		return m.mergeLists(previous, known, next)
	}
	return next
}

func (m merger) mergeObjects(previous, known, next []byte) []byte {
	previousFields, wasObject := parseObject(previous)
	if !wasObject || m.identify(known) != m.identify(next) {
		return next
	}
	knownFields, _ := parseObject(known) // An empty object may have been omitted.
	merged, _ := parseObject(next)

	previousValues := previousFields.byName()
	knownValues := knownFields.byName()
	for i, f := range merged {
		merged[i].value = m.merge(previousValues[f.name], knownValues[f.name], f.value)
	}

	isKnown := map[string]bool{}
	for _, f := range slices.Concat(knownFields, merged) {
		isKnown[fold(f.name)] = true
	}
	for _, f := range previousFields {
		if !isKnown[fold(f.name)] {
			merged = append(merged, f)
		}
	}
	return merged.encode()
}

// fold makes names equal that encoding/json takes for the same field.
func fold(name string) string { return strings.ToLower(strings.ToUpper(name)) }

func (m merger) mergeLists(previous, known, next []byte) []byte {
	previousElements := elements(previous)
	knownElements := elements(known)
	if len(previousElements) != len(knownElements) {
		return next
	}
	positions := map[string][]int{}
	for i, element := range knownElements {
		key := m.key(element)
		positions[key] = append(positions[key], i)
	}
	var merged [][]byte
	for _, element := range elements(next) {
		key := m.key(element)
		if found := positions[key]; len(found) > 0 {
			element = m.merge(previousElements[found[0]], knownElements[found[0]], element)
			positions[key] = found[1:]
		}
		merged = append(merged, element)
	}
	return slices.Concat([]byte("["), bytes.Join(merged, []byte(",")), []byte("]"))
}

// elements returns nil for anything but a list.
func elements(list []byte) []json.RawMessage {
	var all []json.RawMessage
	if json.Unmarshal(list, &all) != nil {
		return nil
	}
	return all
}

// key finds an element again in a list that has changed.
func (m merger) key(element []byte) string {
	if identity := m.identify(element); identity != "" {
		return identity
	}
	return string(element)
}

// identify returns the identifying fields of an object, or "" if it has none.
func (m merger) identify(value []byte) string {
	fields, _ := parseObject(value)
	fields = slices.DeleteFunc(fields, func(f field) bool { return !slices.Contains(m.identity, f.name) })
	if len(fields) == 0 {
		return ""
	}
	return string(fields.encode())
}
