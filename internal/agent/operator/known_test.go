package operator

import (
	"errors"
	"fmt"
	"testing"
)

func TestErrorsOfReleasedNodesAreRecognized(t *testing.T) {
	const noIssuer = `this node does not make its own key, because its node.hcl has no issuer "cluster"`
	const stillSealed = "the server has accepted enough shares, and is still sealed"
	for sent, want := range map[Error]error{
		{Code: Refused, Message: "node.hcl has no snapshot block"}:          ErrNoSnapshotBlock,
		{Code: Refused, Message: noIssuer}:                                  ErrNoClusterIssuer,
		{Code: Failed, Message: "cannot read the journal: No such boot ID"}: ErrJournal,
		{Code: Failed, Message: stillSealed}:                                ErrStillSealed,
		{Code: Failed, Message: "node.hcl has no snapshot block"}:           nil,
		{Code: Refused, Message: "the server is sealed"}:                    nil,
	} {
		received := fmt.Errorf("node-1: %w", &sent)
		for _, known := range []error{ErrNoSnapshotBlock, ErrNoClusterIssuer, ErrJournal, ErrStillSealed} {
			if got := errors.Is(received, known); got != (known == want) {
				t.Errorf("errors.Is(%q, %q) is %v", received, known, got)
			}
		}
	}
}

func TestMissingPartOfAReleasedStatusIsRecognized(t *testing.T) {
	for problem, want := range map[string]bool{"agent: it does not answer": true, "units: agent: timeout": false} {
		s := NodeStatus{Problems: []string{problem}}
		if got := s.IsMissing(AgentPart); got != want {
			t.Errorf("%q: got %v", problem, got)
		}
	}
}
