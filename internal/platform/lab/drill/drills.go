// Package drill stages the emergencies of docs/emergencies in the cluster of a lab, and checks that the cluster is whole
// afterwards.
package drill

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Drill is one emergency.
type Drill struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	Steps   []Step `json:"steps,omitempty"`
	topic   string // of the manual
	// stage breaks the cluster, and says what has happened.
	stage func(*Session, context.Context) (string, error)
	// check may require more than that the cluster is whole.
	check func(*Session) error
}

// Step is a part of a procedure that operators carry out on their platform, and the lab on request.
type Step struct {
	Name string `json:"name"`
	Does string `json:"does"`
	do   func(*Session, context.Context) error
}

// All are the drills.
var All = []Drill{{
	Name: "lost-quorum", Summary: "All members but one are destroyed.",
	topic: "lost-quorum", stage: (*Session).loseQuorum,
	Steps: []Step{{"new-machines", "starts a new machine for each one that is gone", (*Session).replaceLeftOut}},
}, {
	Name: "restore-into-a-new-cluster", Summary: "All members are destroyed, and only a backup is left.",
	topic: "restore", stage: (*Session).loseAll,
}, {
	Name: "all-logins-lost", Summary: "The login roles trust only a CA whose key is lost.",
	topic: "lost-logins", stage: (*Session).loseLogins, check: (*Session).requireNoException,
}, {
	Name: "all-certificates-expired", Summary: "The certificates of all nodes have expired.",
	topic: "expired-certificates", stage: (*Session).expireAll,
}, {
	Name: "a-node-does-not-start", Summary: "One node does not come back after a power cut.",
	topic: "node-down", stage: (*Session).detachSeed,
	Steps: []Step{{"new-certificates", "restarts the node with its seed, which contains node.hcl and the CAs", (*Session).attachSeed}},
}}

// Find returns the drill with a name.
func Find(name string) (Drill, error) {
	i := slices.IndexFunc(All, func(d Drill) bool { return d.Name == name })
	if i < 0 {
		return Drill{}, hints.With(fmt.Errorf("there is no drill %q", name), "`imagebuild lab drill` lists them")
	}
	return All[i], nil
}

// Procedure returns the command that shows the procedure, quoted for a sentence.
func (d Drill) Procedure() string { return "`imagebuild help " + d.topic + "`" }

// each calls do for some nodes, with their number from 0.
func each(names []string, do func(i int, name string) error) error {
	for i, name := range names {
		if err := do(i, name); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func list(hosts []string) string { return strings.Join(hosts, ", ") }
