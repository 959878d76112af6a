package image

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
)

// Each case lists steps. "!" marks a step that fails, and "-" a step that must be refused.
func TestNothingLeavesTheSandboxBeforeTheLeakGateHasPassed(t *testing.T) {
	steps := map[string][2]string{
		"finalize": {stepFinalize, ""}, "gate": {stepLeakGate, stepFinalize}, "pack": {stepRootFilesystem, stepFinalize},
		"manifest": {stepManifest, stepRootFilesystem},
	}
	for _, sequence := range []string{
		"-gate finalize gate -gate pack manifest",
		"finalize pack -manifest gate manifest",
		"finalize !gate -pack gate pack manifest",
		"finalize pack !gate -manifest -gate -manifest",
	} {
		a := &Assembly{log: slog.New(slog.DiscardHandler)}
		for i, word := range strings.Fields(sequence) {
			step, ran := steps[strings.TrimLeft(word, "!-")], false
			err := a.step(t.Context(), step[0], step[1], func(context.Context) error {
				if ran = true; word[0] == '!' {
					return errors.New("a secret")
				}
				return nil
			})
			if ran == (word[0] == '-') || (err != nil) != strings.ContainsAny(word, "!-") {
				t.Errorf("%s: step %d ran: %v, error: %v", sequence, i+1, ran, err)
			}
		}
	}
}
