package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
)

// The machine-readable list is the baseline itself.
func TestControlsJSONIsTheBaseline(t *testing.T) {
	_, out, _ := cli("controls", "--format", "json", "--set", "memory_lock=on")
	b, digest, err := baseline.DecodeBytes([]byte(out))
	if err != nil {
		t.Fatal(err)
	}
	if _, list, _ := cli("controls", "--set", "memory_lock=on"); !strings.Contains(list, "baseline "+digest) {
		t.Errorf("the list names another digest than %s", digest)
	}
	if len(b.Guide.Items) != 36 || !json.Valid([]byte(out)) {
		t.Errorf("%d items of the guide", len(b.Guide.Items))
	}

}
