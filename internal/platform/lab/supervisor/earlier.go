package supervisor

import (
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// A directory's lab keeps running while imagebuild is upgraded. The process of an earlier release ignores the verb, acts on
// the fields SwitchOn, CutPower and Quit, and replies with its status and without Done.

// withEarlierFields returns a request that such a process understands too.
func withEarlierFields(r Request) any {
	both := struct {
		Request
		CutPower string `json:",omitempty"`
		Quit     bool   `json:",omitempty"`
	}{Request: r, Quit: r.Verb == Down}
	if r.Verb == Kill {
		both.CutPower = r.Node
	}
	return both
}

// checkUnderstood returns an error if such a process has ignored a request.
func checkUnderstood(verb Verb, last Reply) error {
	if last.Done || slices.Contains([]Verb{Status, Start, Kill, Down}, verb) {
		return nil
	}
	return hints.With(errors.New("a release before 0.5.0 has started the lab, and cannot do this"),
		"restart the lab with `imagebuild lab kill DIR` and `imagebuild up DIR`")
}
