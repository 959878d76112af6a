package fleet

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

func TestJSONContainsTheWholeFleet(t *testing.T) {
	f := simulated(50)
	var b bytes.Buffer
	if err := WriteJSON(&b, f); err != nil {
		t.Fatal(err)
	}
	var read struct {
		Schema string
		Fleet
	}
	if err := json.Unmarshal(b.Bytes(), &read); err != nil || read.Schema != Schema {
		t.Fatalf("schema %q, %v", read.Schema, err)
	}
	if diff := cmp.Diff(*f, read.Fleet, cmpopts.IgnoreFields(Fleet{}, "Step")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
