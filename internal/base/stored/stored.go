// Package stored reads and writes JSON documents that outlive the release that wrote them. An older release meets them
// when a node falls back to its other slot, or when a colleague has not upgraded yet.
//
// A document states its version in the field "schema", and one without that field has version 1. A release may add
// fields within a version, because a rewrite keeps the fields that it does not know. A change that older releases must
// not ignore needs a new version, which they neither read nor overwrite.
package stored

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/base/text"
)

const schemaField = "schema"

// ErrNewer means that a document has a later version than its [Format]. The document is neither damaged nor absent.
var ErrNewer = errors.New("written by a newer release of Strongroom")

// Format describes documents whose content is a T. The JSON of a T must be an object, and needs no field for the schema.
type Format[T any] struct {
	// Schema is the name and the version that are written, such as "strongroom.up-state/v1". Earlier versions are read too.
	Schema string
	// Identity lists the fields that say which thing an object describes, such as "address". An object in which one of
	// them changes does not inherit unknown fields. An element of a list that has none of them keeps its unknown fields
	// only while it is unchanged.
	Identity []string
	// Implicit leaves the schema out of version 1, because a released reader would fail on that field. T may then be a
	// list or a map. Later versions must be objects that state their schema.
	Implicit bool
	// Secret keeps errors from quoting the content.
	Secret bool
}

// Decode reads a document.
func (f Format[T]) Decode(content []byte) (T, error) {
	var value, zero T
	err := f.Check(schemaOf(content))
	if err == nil {
		err = strictjson.Extensible(content, &value)
	}
	if err == nil {
		return value, nil
	}
	if f.Secret && !errors.Is(err, ErrNewer) {
		return zero, fmt.Errorf("it is damaged, or is not in the format %s", f.Schema)
	}
	return zero, err
}

// schemaOf returns "" if the content states no schema.
func schemaOf(content []byte) string {
	var header struct {
		Schema string `json:"schema"`
	}
	if strictjson.Extensible(content, &header) != nil {
		return ""
	}
	return header.Schema
}

// Check returns an error unless a document that states this schema can be read.
func (f Format[T]) Check(schema string) error {
	if schema == "" {
		return nil
	}
	name, version := split(schema)
	ownName, ownVersion := split(f.Schema)
	if name != ownName || version < 1 {
		return fmt.Errorf("its schema is %.64q instead of %q", schema, f.Schema)
	}
	if version > ownVersion {
		return hints.With(fmt.Errorf("%w: its schema is %q, and this release reads up to %q", ErrNewer, schema, f.Schema),
			"use the release that wrote it, or a later one")
	}
	return nil
}

// split returns the version 0 for a malformed schema.
func split(schema string) (name string, version int) {
	name, number, _ := strings.Cut(schema, "/v")
	version, err := strconv.Atoi(number)
	if err != nil {
		return name, 0
	}
	return name, version
}

// Encode returns the indented document that replaces previous, with the fields of previous that T lacks. If previous
// is nil or damaged, nothing is kept. If it has a later version, the error is [ErrNewer].
func (f Format[T]) Encode(value T, previous []byte) ([]byte, error) {
	content, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	content, err = f.keepUnknown(content, previous)
	if err != nil {
		return nil, err
	}
	if !f.Implicit {
		fields, isObject := parseObject(content)
		if !isObject {
			return nil, fmt.Errorf("the content of %s is not a JSON object", f.Schema)
		}
		document := append(object{{schemaField, quote(f.Schema)}}, fields.without(schemaField)...)
		content = document.encode()
	}
	var indented bytes.Buffer
	if err := json.Indent(&indented, content, "", "  "); err != nil {
		return nil, err
	}
	return append(indented.Bytes(), '\n'), nil
}

func (f Format[T]) keepUnknown(content, previous []byte) ([]byte, error) {
	value, err := f.Decode(previous)
	if errors.Is(err, ErrNewer) {
		return nil, err
	}
	if err != nil {
		return content, nil
	}
	known, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	previous, err = text.UTF8(previous)
	if err != nil {
		return nil, err
	}
	return merger{f.Identity}.merge(previous, known, content), nil
}

// Unknown returns the content if it has fields that T lacks, and otherwise "". A value that is copied elsewhere carries
// the result to [Format.Encode], and still equals a value that was never stored.
func (f Format[T]) Unknown(content []byte) string {
	if strictjson.Document(content, new(T)) == nil {
		return ""
	}
	return string(content)
}

// ReadFile reads the document in a file of at most [text.MaxFile] bytes. Errors name the file.
func (f Format[T]) ReadFile(path string) (T, error) {
	content, err := text.ReadFile(path)
	if err != nil {
		var zero T
		return zero, err
	}
	value, err := f.Decode(content)
	if err != nil {
		return value, fmt.Errorf("read %s: %w", path, err)
	}
	return value, nil
}

// WriteFile creates or replaces a file, atomically and durably, as [Format.Encode] describes. The caller keeps other
// writers out.
func (f Format[T]) WriteFile(path string, value T, mode fs.FileMode) error {
	previous, err := text.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	content, err := f.Encode(value, previous)
	if err != nil {
		return fmt.Errorf("replace %s: %w", path, err)
	}
	return atomicfile.WriteFile(path, content, mode, atomicfile.Durable)
}

// IfDamaged adds a hint to an error of reading, except to [ErrNewer]: such a document must not be deleted or restored.
func IfDamaged(err error, hint string) error {
	if errors.Is(err, ErrNewer) {
		return err
	}
	return hints.With(err, hint)
}
