// Package strictjson decodes JSON with errors that name the line. Unknown and repeated fields are errors, because ignoring one
// could change the meaning of a document.
package strictjson

import (
	"bytes"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

var (
	// lenient reads values as encoding/json does, which writes our files. Its errors have a position.
	lenient = json.JoinOptions(jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false))
	strict  = json.JoinOptions(lenient, json.RejectUnknownMembers(true), jsontext.AllowDuplicateNames(false))
)

// Decode decodes a single JSON value in UTF-8.
func Decode(raw []byte, target any) error { return located(raw, json.Unmarshal(raw, target, strict)) }

// Document is [Decode] for a file in any encoding of [text.UTF8].
func Document(file []byte, target any) error { return document(file, target, strict) }

// Extensible is like [Document], but ignores unknown fields, for formats to which later versions may add some.
func Extensible(file []byte, target any) error { return document(file, target, lenient) }

func document(file []byte, target any, options json.Options) error {
	raw, err := text.UTF8(file)
	if err != nil {
		return err
	}
	return located(raw, json.Unmarshal(raw, target, options))
}

// located describes an error by its place in the document, instead of by the types of Go.
func located(raw []byte, err error) error {
	syntax, isSyntax := errors.AsType[*jsontext.SyntacticError](err)
	value, isValue := errors.AsType[*json.SemanticError](err)
	switch {
	case err == nil:
		return nil
	case len(bytes.TrimSpace(raw)) == 0:
		return errors.New("empty file, want a JSON document")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return hints.With(fmt.Errorf("line %d: the JSON document has no end", line(raw, int64(len(raw)))),
			"the file is incomplete: copy it again")
	case isSyntax && errors.Is(err, jsontext.ErrDuplicateName):
		return fmt.Errorf("line %d: duplicate field %q", line(raw, syntax.ByteOffset), syntax.JSONPointer.LastToken())
	case isSyntax:
		return fmt.Errorf("line %d: not JSON: %w", line(raw, syntax.ByteOffset), syntax.Err)
	case isValue:
		return fmt.Errorf("line %d: %w", line(raw, value.ByteOffset), wrongValue(value))
	}
	return err
}

var kinds = map[jsontext.Kind]string{'"': "string", '0': "number", 't': "bool", 'f': "bool", 'n': "null", '[': "array", '{': "object"}

func wrongValue(e *json.SemanticError) error {
	problem := e.Err
	moment, isTime := errors.AsType[*time.ParseError](problem)
	switch {
	case errors.Is(problem, json.ErrUnknownName):
		return fmt.Errorf("unknown field %q", e.JSONPointer.LastToken())
	case isTime:
		problem = fmt.Errorf("%q is not a time of RFC 3339, such as 2027-01-31T12:00:00Z", moment.Value)
	case problem == nil:
		problem = errors.New("unexpected " + kinds[e.JSONKind])
	}
	if e.JSONPointer == "" {
		return problem
	}
	return fmt.Errorf("%s: %w", strings.ReplaceAll(string(e.JSONPointer[1:]), "/", "."), problem)
}

func line(raw []byte, at int64) int {
	return bytes.Count(raw[:min(at, int64(len(raw)))], []byte("\n")) + 1
}
