package stored_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
)

type machine struct {
	ID    string `json:"id,omitempty"`
	Stage int    `json:"stage,omitempty"`
}

type state struct {
	Count int                `json:"count,omitempty"`
	One   machine            `json:"one,omitzero"`
	List  []machine          `json:"list,omitempty"`
	Named map[string]machine `json:"named,omitempty"`
}

var format = stored.Format[state]{Schema: "strongroom.test/v2", Identity: []string{"id"}}

var rewrites = map[string]struct {
	previous string
	value    state
	want     string
}{
	"first":         {``, state{Count: 1}, `"count":1`},
	"damaged":       {`{"x":1,"count":`, state{Count: 1}, `"count":1`},
	"top":           {`{"x":[12345678901234567890],"count":1}`, state{Count: 2}, `"count":2,"x":[12345678901234567890]`},
	"cleared":       {`{"count":1,"one":{"id":"a","y":1},"x":1}`, state{}, `"x":1`},
	"other case":    {`{"Count":1,"SCHEMA":"strongroom.test/v1","x":1}`, state{}, `"x":1`},
	"byte order":    {"\xef\xbb\xbf{\"x\":1}\r\n", state{}, `"x":1`},
	"nested":        {`{"one":{"id":"a","x":1}}`, state{One: machine{"a", 2}}, `"one":{"id":"a","stage":2,"x":1}`},
	"another thing": {`{"one":{"id":"a","x":1}}`, state{One: machine{ID: "b"}}, `"one":{"id":"b"}`},
	"map":           {`{"named":{"a":{"x":1},"b":{"x":2}}}`, state{Named: map[string]machine{"b": {Stage: 1}}}, `"named":{"b":{"stage":1,"x":2}}`},
	"list": {`{"list":[{"id":"a","x":1},{"id":"b","x":2}]}`, state{List: []machine{{"b", 1}, {"c", 0}}},
		`"list":[{"id":"b","stage":1,"x":2},{"id":"c"}]`},
	"list without identity": {`{"list":[{"stage":1,"x":1},{"stage":2,"x":2}]}`, state{List: []machine{{Stage: 2}, {Stage: 3}}},
		`"list":[{"stage":2,"x":2},{"stage":3}]`},
}

func TestRewriteKeepsUnknownFields(t *testing.T) {
	for name, c := range rewrites {
		content, err := format.Encode(c.value, []byte(c.previous))
		var got bytes.Buffer
		err = errors.Join(err, json.Compact(&got, content))
		if want := `{"schema":"strongroom.test/v2",` + c.want + `}`; err != nil || got.String() != want {
			t.Errorf("%s: got %s, %v, want %s", name, &got, err, want)
		}
	}
}

func TestDecodeChecksTheSchema(t *testing.T) {
	for schema, readable := range map[string]bool{
		"": true, "strongroom.test/v1": true, "strongroom.test/v2": true,
		"strongroom.test/v0": false, "strongroom.test": false, "strongroom.other/v3": false,
	} {
		_, err := format.Decode(fmt.Appendf(nil, `{"schema":%q}`, schema))
		if (err == nil) != readable || errors.Is(err, stored.ErrNewer) {
			t.Errorf("%q: %v", schema, err)
		}
	}
}

func TestNewerFileIsNeitherReadNorReplaced(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state.json")
	if _, err := format.ReadFile(path); !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	newer := stored.Format[map[string]string]{Schema: "strongroom.test/v10"}
	if err := newer.WriteFile(path, map[string]string{"count": "many"}, 0o600); err != nil {
		t.Fatal(err)
	}
	_, readErr := format.ReadFile(path)
	for _, err := range []error{stored.IfDamaged(readErr, "delete it"), format.WriteFile(path, state{}, 0o600)} {
		if !errors.Is(err, stored.ErrNewer) || !strings.Contains(err.Error(), path) || strings.Contains(hints.Render(err), "delete it") {
			t.Errorf("got %v", err)
		}
	}
	if content, err := os.ReadFile(path); !bytes.Contains(content, []byte("many")) {
		t.Errorf("the file contains %s, %v", content, err)
	}
}

func TestImplicitVersionIsNotWritten(t *testing.T) {
	list := stored.Format[[]machine]{Schema: "strongroom.test/v1", Implicit: true}
	content, err := list.Encode([]machine{{ID: "a"}}, []byte(`[{"id":"a","x":1}]`))
	if got := strings.Join(strings.Fields(string(content)), ""); got != `[{"id":"a","x":1}]` {
		t.Errorf("got %s, %v", got, err)
	}
	if _, err := list.Decode([]byte(`{"schema":"strongroom.test/v2"}`)); !errors.Is(err, stored.ErrNewer) {
		t.Errorf("a later version: got %v", err)
	}
}

func TestErrorsDoNotQuoteASecret(t *testing.T) {
	secret := stored.Format[state]{Schema: format.Schema, Secret: true}
	if _, err := secret.Decode([]byte(`{"count":4711.5}`)); err == nil || strings.Contains(hints.Render(err), "4711") {
		t.Errorf("got %v", err)
	}
}

func FuzzRewriteStoresTheValue(f *testing.F) {
	for _, c := range rewrites {
		f.Add([]byte(c.previous))
	}
	want := state{Count: 1, One: machine{ID: "a"}, List: []machine{{"b", 1}}, Named: map[string]machine{"b": {}}}
	f.Fuzz(func(t *testing.T, previous []byte) {
		content, err := format.Encode(want, previous)
		if errors.Is(err, stored.ErrNewer) {
			return
		}
		if got, err := format.Decode(content); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", content, got, err)
		}
	})
}

func BenchmarkRewrite(b *testing.B) {
	var value state
	for i := range 100 {
		value.List = append(value.List, machine{fmt.Sprint(i), i})
	}
	var content []byte
	for b.Loop() {
		var err error
		if content, err = format.Encode(value, content); err != nil {
			b.Fatal(err)
		}
	}
}
