package unmanaged_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
)

// reasons of a recorded node not to meet the guide.
var reasons = map[string]string{
	"logs-shipped":           "no known program that sends logs", // its node.hcl names no receiver
	"vault-templates-strict": "the server does not tell it",
	"server-supported":       "the server does not tell it", // by a handshake that was not recorded
}

// A node that Strongroom has made meets what its recording has the facts for: it was recorded for other checks.
func TestNode(t *testing.T) {
	recording, err := os.ReadFile("../../../cmd/hostcheck/testdata/node-boot.json")
	if err != nil {
		t.Fatal(err)
	}
	h, err := capture.ReplayBytes(recording)
	if err != nil {
		t.Fatal(err)
	}
	passed := 0
	for id, c := range controls(t) {
		for _, o := range verify(t, c, h) {
			switch reason := reasons[id]; {
			case o.Outcome == control.Pass:
				passed++
			case o.Outcome == control.Fail && (reason == "" || o.Got != reason):
				t.Errorf("%s: %s: want %s, got %s", id, o.Source, o.Want, o.Got)
			case o.Outcome == control.Unknown && !errors.Is(o.Err, host.ErrNotRecorded) && (reason == "" || !strings.Contains(hints.Render(o.Err), reason)):
				t.Errorf("%s: %s: %v", id, o.Source, o.Err)
			}
		}
	}
	if passed < 30 {
		t.Errorf("only %d facts pass: the recording has too little", passed)
	}
}
