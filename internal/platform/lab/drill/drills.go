// Package drill stages the emergencies of docs/emergencies in a cluster that exists for practice, and checks that the cluster
// is whole afterwards. The same drills run in the lab of a directory, in the lab of an image, and in the tests of those pages.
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
}

// Step is a part of a procedure that operators carry out on their platform, and the lab on request.
type Step struct {
	Name string `json:"name"`
	Does string `json:"does"`
	do   func(context.Context) error
}

func (s Step) by(do func(context.Context) error) Step {
	s.do = do
	return s
}

var (
	firstMachine    = Step{Name: "first-machine", Does: "starts one new machine"}
	newMachines     = Step{Name: "new-machines", Does: "starts a new machine for each one that is gone"}
	newCertificates = Step{Name: "new-certificates", Does: "puts valid certificates at their source"}
	trustBoth       = Step{Name: "trust-both", Does: "puts the old and the new CA at the nodes' source"}
	useNewCA        = Step{Name: "new-certificates", Does: "issues certificates of the new CA, for the nodes and for you"}
	trustNew        = Step{Name: "trust-new", Does: "removes the old CA from the nodes' source"}
	enlargeDisks    = Step{Name: "enlarge-disks", Does: "enlarges the disks of all nodes"}
)

// The names of the drills.
const (
	lostQuorum          = "lost-quorum"
	changedAddresses    = "changed-addresses"
	lostCluster         = "restore-into-a-new-cluster"
	lostLogins          = "all-logins-lost"
	newCA               = "new-ca"
	expiredCertificates = "all-certificates-expired"
	fullDisk            = "full-disk"
	failedNode          = "a-node-does-not-start"
)

// All are the drills.
var All = []Drill{
	{lostQuorum, "All members but one are destroyed.", []Step{newMachines}},
	{changedAddresses, "All nodes start with other addresses and names.", nil},
	{lostCluster, "All members are destroyed, and only a backup is left.", []Step{firstMachine, newMachines}},
	{lostLogins, "The login roles trust only a CA whose key is lost.", nil},
	{newCA, "The cluster has to move to another CA without an outage.", []Step{trustBoth, useNewCA, trustNew}},
	{expiredCertificates, "The certificates of all nodes have expired.", []Step{newCertificates}},
	{fullDisk, "An application writes until the data partitions are full.", []Step{enlargeDisks}},
	{failedNode, "One node does not come back after a power cut.", []Step{newCertificates}},
}

// Find returns the drill with a name.
func Find(name string) (Drill, error) {
	i := slices.IndexFunc(All, func(d Drill) bool { return d.Name == name })
	if i < 0 {
		return Drill{}, hints.With(fmt.Errorf("there is no drill %q", name), "`imagebuild lab drill` lists them")
	}
	return All[i], nil
}

// byHand is the topic for clusters without a directory, such as that of the lab of an image.
const byHand = "by-hand"

// topics are those of the manual, by the names of the drills.
var topics = map[string]string{
	lostQuorum:          "lost-quorum",
	changedAddresses:    byHand, // The procedure for a directory is another one.
	lostCluster:         "restore",
	lostLogins:          "lost-logins",
	newCA:               "new-ca",
	expiredCertificates: "expired-certificates",
	fullDisk:            "full-disk",
	failedNode:          "node-down",
}

// Procedure returns the command that shows the procedure, quoted for a sentence.
func (d Drill) Procedure() string { return help(topics[d.Name]) }

func help(topic string) string { return "`imagebuild help " + topic + "`" }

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
