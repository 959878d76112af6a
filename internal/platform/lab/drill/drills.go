// Package drill stages the emergencies of docs/guides/emergencies.md in a cluster that exists for practice, and checks that the
// cluster is whole afterwards. The same drills run in the lab's virtual machines and in the tests of that page.
package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// Site is the platform of a cluster: what its operators do through a cloud or a hypervisor. [imagelab.Cluster] is one.
type Site interface {
	Names() []string
	Access() imagelab.Access
	SwitchOn(ctx context.Context, name string) error
	SwitchOff(name string) error
	// Erase destroys a machine, so that SwitchOn starts a new one with an empty disk.
	Erase(name string) error
	// Provide, Move and Enlarge take effect at the node's next boot.
	Provide(name string, material imagelab.Material) error
	Move(name string) error
	Enlarge(name string) error
}

// Drill is one emergency.
type Drill struct {
	Name    string `json:"name"` // also the anchor of its procedure
	Summary string `json:"summary"`
	Steps   []Step `json:"steps,omitempty"`

	// stage breaks the cluster, and says what has happened.
	stage func(*Session, context.Context) (string, error)
	// check may require more than that the cluster is whole.
	check func(*Session, context.Context) error
}

// Step is a part of a procedure that operators carry out on their platform, and the lab on request.
type Step struct {
	Name string `json:"name"`
	Does string `json:"does"`
	do   func(*Session, context.Context) error
}

var (
	newMachines     = Step{"new-machines", "starts a new machine for each one that is gone", (*Session).switchAllOn}
	newCertificates = Step{"new-certificates", "puts valid certificates at their source", (*Session).issueAll}
)

// All are the drills, in the order of the page.
var All = []Drill{
	{
		Name: "lost-quorum", Summary: "All members but one are destroyed.",
		stage: (*Session).loseQuorum, Steps: []Step{newMachines},
	},
	{
		Name: "changed-addresses", Summary: "All nodes start with other addresses and names.",
		stage: (*Session).moveAll,
	},
	{
		Name: "restore-into-a-new-cluster", Summary: "All members are destroyed, and only a backup is left.",
		stage: (*Session).loseAll,
		Steps: []Step{{"first-machine", "starts one new machine", (*Session).switchFirstOn}, newMachines},
	},
	{
		Name: "all-logins-lost", Summary: "The login roles trust only a CA whose key is lost.",
		stage: (*Session).loseLogins, check: (*Session).requireNoException,
	},
	{
		Name: "new-ca", Summary: "The cluster has to move to another CA without an outage.",
		stage: (*Session).announceCA, check: (*Session).requireNewCAOnly,
		Steps: []Step{
			{"trust-both", "puts the old and the new CA at the nodes' source", (*Session).trustBoth},
			{"new-certificates", "issues certificates of the new CA, for the nodes and for you", (*Session).useNewCA},
			{"trust-new", "removes the old CA from the nodes' source", (*Session).trustNew},
		},
	},
	{
		Name: "all-certificates-expired", Summary: "The certificates of all nodes have expired.",
		stage: (*Session).expireAll, Steps: []Step{newCertificates},
	},
	{
		Name: "full-disk", Summary: "An application writes until the data partitions are full.",
		stage: (*Session).fillDisks,
		Steps: []Step{{"enlarge-disks", "enlarges the disks of all nodes", (*Session).enlargeAll}},
	},
	{
		Name: "a-node-does-not-start", Summary: "One node does not come back after a power cut.",
		stage: (*Session).spoilOne, Steps: []Step{newCertificates},
	},
}

// Find returns the drill with a name.
func Find(name string) (Drill, error) {
	i := slices.IndexFunc(All, func(d Drill) bool { return d.Name == name })
	if i < 0 {
		return Drill{}, hints.With(fmt.Errorf("there is no drill %q", name), "`imagebuild lab drill` lists them")
	}
	return All[i], nil
}

// Procedure names the section of the manual.
func (d Drill) Procedure() string { return "docs/guides/emergencies.md#" + d.Name }

// each calls do for some nodes, with their number from 0.
func each(names []string, do func(i int, name string) error) error {
	for i, name := range names {
		if err := do(i, name); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func (s *Session) forAll(do func(name string) error) error {
	return each(s.site.Names(), func(_ int, name string) error { return do(name) })
}

func (s *Session) switchAllOn(ctx context.Context) error {
	return s.forAll(func(name string) error { return s.site.SwitchOn(ctx, name) })
}

func (s *Session) switchFirstOn(ctx context.Context) error {
	return s.site.SwitchOn(ctx, s.site.Names()[0])
}

func (s *Session) enlargeAll(context.Context) error { return s.forAll(s.site.Enlarge) }

// issueAll gives each node a certificate of the current CA.
func (s *Session) issueAll(context.Context) error {
	hosts := s.site.Access().Hosts
	return each(s.site.Names(), func(i int, name string) error {
		material, err := s.ca.Issue(hosts[i])
		if err != nil {
			return err
		}
		material.CA = s.trusted
		return s.site.Provide(name, material)
	})
}

func list(hosts []string) string { return strings.Join(hosts, ", ") }

// loseQuorum lets the survivor catch up first. A write that only the lost members have is lost with them, which no
// procedure can prevent.
func (s *Session) loseQuorum(ctx context.Context) (string, error) {
	hosts := s.site.Access().Hosts
	if err := s.awaitReplication(ctx, hosts[0]); err != nil {
		return "", err
	}
	return fmt.Sprintf("%s are gone for good, with their disks. Only %s is left.", list(hosts[1:]), hosts[0]),
		each(s.site.Names()[1:], func(_ int, name string) error { return s.site.Erase(name) })
}

func (s *Session) moveAll(ctx context.Context) (string, error) {
	if err := errors.Join(s.forAll(s.site.SwitchOff), s.forAll(s.site.Move), s.issueAll(ctx)); err != nil {
		return "", err
	}
	return "All machines were moved to another network. Their node.hcl and their certificates have the new names:\n" +
		list(s.site.Access().Hosts) + ".", s.switchAllOn(ctx)
}

func (s *Session) loseAll(ctx context.Context) (string, error) {
	archive, err := s.backUp(ctx)
	if err != nil {
		return "", fmt.Errorf("take a backup: %w", err)
	}
	story := "All machines are gone, with their disks. The newest backup is " + archive + ", and its key is key.txt."
	if len(s.site.Access().Keys.UnsealKey.Reveal()) > 0 {
		story += "\nThe seal is shamir. After the restore, the lab unseals the nodes with the old cluster's key."
	}
	return story, s.forAll(s.site.Erase)
}

func (s *Session) expireAll(ctx context.Context) (string, error) {
	hosts := s.site.Access().Hosts
	err := each(s.site.Names(), func(i int, name string) error {
		certificate, key, err := s.ca.IssueUntil(time.Now().Add(-10*time.Minute), hosts[i])
		return errors.Join(err, s.site.Provide(name, imagelab.Material{Cert: certificate, Key: key, CA: s.trusted}))
	})
	if err := errors.Join(err, s.forAll(s.site.SwitchOff)); err != nil {
		return "", err
	}
	return "Nobody has renewed the certificates of the nodes. The nodes are booting with expired ones.", s.switchAllOn(ctx)
}

// spoilOne gives the last node a certificate for another name.
func (s *Session) spoilOne(ctx context.Context) (string, error) {
	last := len(s.site.Names()) - 1
	name := s.site.Names()[last]
	material, err := s.ca.Issue("shop.example.net")
	material.CA = s.trusted
	if err := errors.Join(err, s.site.Provide(name, material), s.site.SwitchOff(name)); err != nil {
		return "", err
	}
	return s.site.Access().Hosts[last] + " has had a power cut, and its server does not come back.", s.site.SwitchOn(ctx, name)
}
