package capture

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// Schema names the format of a recording.
const Schema = "strongroom.capture/v1"

// document is the file format of a recording.
type document struct {
	Schema  string   `json:"schema"`
	Host    Machine  `json:"host"`
	Answers []result `json:"answers"` // by method, then by argument
}

// Machine describes the recorded machine.
type Machine struct {
	Kernel       string `json:"kernel,omitempty"`
	Distribution string `json:"distribution,omitempty"` // PRETTY_NAME of os-release
	ImageVersion string `json:"image_version,omitempty"`
}

// result is one call with the value or the error that it returned.
type result struct {
	call
	Value json.RawMessage `json:"value,omitempty"`
	Error *recordedError  `json:"error,omitempty"`
}

// call is a method of Host with its argument.
type call struct {
	Method   string `json:"method"`
	Argument string `json:"argument,omitempty"`
}

func (c call) String() string { return c.Method + "(" + c.Argument + ")" }

func compareCalls(a, b call) int {
	if c := strings.Compare(a.Method, b.Method); c != 0 {
		return c
	}
	return strings.Compare(a.Argument, b.Argument)
}

// recordedError is an error of a recorded host. Kind preserves what errors.Is distinguishes.
type recordedError struct {
	Kind string `json:"kind"`
	Text string `json:"text"`
}

func (e *recordedError) Error() string { return e.Text }

func (e *recordedError) Is(target error) bool {
	kind, ok := errorKinds[e.Kind]
	return ok && errors.Is(kind, target)
}

var errorKinds = map[string]error{
	"not-exist":   fs.ErrNotExist,
	"permission":  fs.ErrPermission,
	"invalid":     fs.ErrInvalid,
	"not-running": host.ErrNotRunning,
	"too-large":   host.ErrTooLarge,
	"no-token":    host.ErrNoToken,
	"sealed":      host.ErrSealed,
	"standby":     host.ErrStandby,
	"loading":     host.ErrLoading,
	"searching":   host.ErrSearching,
}

func recordError(err error) *recordedError {
	out := &recordedError{Kind: "other", Text: secrets.Redact(hints.Render(err))}
	for kind, target := range errorKinds {
		if errors.Is(err, target) {
			out.Kind = kind
		}
	}
	return out
}

// fileContent is the value of ReadFile: text where possible, so that fixtures can be
// reviewed.
type fileContent struct {
	Text   *string `json:"text,omitempty"`
	Base64 []byte  `json:"base64,omitempty"`
}

func newFileContent(b []byte) fileContent {
	if utf8.Valid(b) {
		s := string(b)
		return fileContent{Text: &s}
	}
	return fileContent{Base64: b}
}

// redactValue redacts secrets in every string of a value, whatever its type, so that new fields are covered too.
func redactValue(v any) (json.RawMessage, error) {
	b, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	var tree any
	decoder := json.NewDecoder(bytes.NewReader(b))
	decoder.UseNumber() // limits need all 64 bits
	if err := decoder.Decode(&tree); err != nil {
		return nil, err
	}
	return json.Marshal(redactTree("", tree))
}

// secretProperties are unit properties that contain the values of credentials.
var secretProperties = map[string]bool{"SetCredential": true, "SetCredentialEncrypted": true}

func redactTree(key string, v any) any {
	switch v := v.(type) {
	case string:
		if secretProperties[key] && v != "" && v != "[]" {
			return secrets.Redacted
		}
		if key == "base64" { // not text, and a match inside would break it
			return v
		}
		return secrets.Redact(v)
	case []any:
		for i := range v {
			v[i] = redactTree(key, v[i])
		}
	case map[string]any:
		for k := range v {
			v[k] = redactTree(k, v[k])
		}
	}
	return v
}

func errBadCapture(err error) error {
	return fmt.Errorf("cannot read capture: %w", err)
}
