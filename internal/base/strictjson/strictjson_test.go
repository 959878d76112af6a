package strictjson_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type document struct {
	A   int       `json:"a"`
	At  time.Time `json:"at"`
	Any any       `json:"any"`
}

func TestDocument(t *testing.T) {
	for _, content := range []string{"{\"a\": 1}\n", "\xef\xbb\xbf{\"a\": 1}\r\n", "\xff\xfe{\x00\"\x00a\x00\"\x00:\x001\x00}\x00"} {
		var got document
		if err := strictjson.Document([]byte(content), &got); err != nil || got.A != 1 {
			t.Errorf("%q: %+v, %v", content, got, err)
		}
	}
	for content, want := range map[string]string{
		"":                         "empty file",
		"{\n\"a\": 1\n":            "line 3: the JSON document has no end\n  hint: the file is incomplete",
		"{\n\"a\": oops}":          "line 2: not JSON: invalid character 'o'",
		"{\n\"a\": \"1\"}":         "line 2: a: unexpected string",
		"{\"a\": 1}\n\n{\"a\": 2}": "line 3: not JSON: invalid character '{' after top-level value",
		"{\"a\": 1,\n\"a\": 2}":    `line 2: duplicate field "a"`,
		"{\"any\": " + strings.Repeat("[", 20000): "line 1: not JSON: exceeded max depth",
		"{\"b\": 1}":                       `line 1: unknown field "b"`,
		"{\n\"a\": 1,\n\"b\" : 1}":         `line 3: unknown field "b"`,
		"\n[1]":                            "line 2: unexpected array",
		"{\"at\": \"2027-01-31 12:00\"}":   `"2027-01-31 12:00" is not a time of RFC 3339`,
		"{\"a\": 1, \"c\": \"Z\xfcrich\"}": "line 1: the text is not UTF-8",
	} {
		if err := strictjson.Document([]byte(content), new(document)); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%q: %v, want %s", content, err, want)
		}
	}
	if err := strictjson.Extensible([]byte(`{"b": 1}`), new(document)); err != nil {
		t.Errorf("an unknown field of a later version: %v", err)
	}
}

func TestReadsWhatTheStandardLibraryWrites(t *testing.T) {
	type stored struct {
		Pause  time.Duration
		Digest [2]byte
		Key    []byte
		Count  int64 `json:",string"`
		Raw    json.RawMessage
	}
	want := stored{time.Minute, [2]byte{1, 2}, []byte{0xff}, 7, json.RawMessage(`{"a":1}`)}
	var got stored
	must.NoError(t, strictjson.Decode(must.Get(json.Marshal(want)), &got))
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func FuzzDocument(f *testing.F) {
	f.Add([]byte(`{"a": 1, "at": "2027-01-31T12:00:00Z", "any": [null]}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if strictjson.Decode(raw, new(document)) == nil && !json.Valid(raw) {
			t.Errorf("%q is accepted", raw)
		}
	})
}
