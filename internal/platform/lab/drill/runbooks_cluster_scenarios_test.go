package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// scenario is an emergency in a cluster without a directory.
type scenario struct {
	// stage breaks the cluster, and says what has happened.
	stage func(context.Context) (string, error)
	steps platformSteps
	// check may require more than that the cluster is whole.
	check func(context.Context) error
}

// platformSteps are what operators do on their platform, by the word that follows "platform" on the page.
type platformSteps map[string]func(context.Context) error

// scenarios returns them by the sections of the page.
func (s *standalone) scenarios() map[string]scenario {
	return map[string]scenario{
		"lost-quorum":       {stage: s.loseQuorum, steps: platformSteps{"new-machines": s.switchAllOn}},
		"changed-addresses": {stage: s.moveAll},
		"restore-into-a-new-cluster": {stage: s.loseAll,
			steps: platformSteps{"first-machine": s.switchFirstOn, "new-machines": s.switchAllOn}},
		"all-logins-lost": {stage: s.loseLogins, check: s.requireNoException},
		"new-ca": {stage: s.announceCA, check: s.requireNewCAOnly,
			steps: platformSteps{"trust-both": s.trustBoth, "new-certificates": s.useNewCA, "trust-new": s.trustNew}},
		"all-certificates-expired": {stage: s.expireAll, steps: platformSteps{"new-certificates": s.issueAll}},
		"full-disk":                {stage: s.fillDisks, steps: platformSteps{"enlarge-disks": s.enlargeAll}},
		"a-node-does-not-start":    {stage: s.spoilOne, steps: platformSteps{"new-certificates": s.issueAll}},
	}
}

func (s *standalone) forAll(do func(name string) error) error {
	return each(s.site.Names(), func(_ int, name string) error { return do(name) })
}

func (s *standalone) switchAllOn(ctx context.Context) error {
	return s.forAll(func(name string) error { return s.site.SwitchOn(ctx, name) })
}

func (s *standalone) switchFirstOn(ctx context.Context) error {
	return s.site.SwitchOn(ctx, s.site.Names()[0])
}

func (s *standalone) enlargeAll(context.Context) error { return s.forAll(s.site.Enlarge) }

// issueAll gives each node a certificate of the current CA.
func (s *standalone) issueAll(context.Context) error {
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

// loseQuorum lets the survivor catch up first. A write that only the lost members have is lost with them, which no
// procedure can prevent.
func (s *standalone) loseQuorum(ctx context.Context) (string, error) {
	hosts := s.site.Access().Hosts
	if err := s.endpoint().awaitReplication(ctx, hosts[0]); err != nil {
		return "", err
	}
	return fmt.Sprintf("%s are gone for good, with their disks. Only %s is left.", list(hosts[1:]), hosts[0]),
		each(s.site.Names()[1:], func(_ int, name string) error { return s.site.Erase(name) })
}

func (s *standalone) moveAll(ctx context.Context) (string, error) {
	if err := errors.Join(s.forAll(s.site.SwitchOff), s.forAll(s.site.Move), s.issueAll(ctx)); err != nil {
		return "", err
	}
	return "All machines were moved to another network. Their node.hcl and their certificates have the new names:\n" +
		list(s.site.Access().Hosts) + ".", s.switchAllOn(ctx)
}

func (s *standalone) loseAll(ctx context.Context) (string, error) {
	archive, err := s.backUp(ctx)
	if err != nil {
		return "", fmt.Errorf("take a backup: %w", err)
	}
	story := "All machines are gone, with their disks. The newest backup is " + archive + ", and its key is key.txt."
	return story, s.forAll(s.site.Erase)
}

func (s *standalone) expireAll(ctx context.Context) (string, error) {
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
func (s *standalone) spoilOne(ctx context.Context) (string, error) {
	last := len(s.site.Names()) - 1
	name := s.site.Names()[last]
	material, err := s.ca.Issue("shop.example.net")
	material.CA = s.trusted
	if err := errors.Join(err, s.site.Provide(name, material), s.site.SwitchOff(name)); err != nil {
		return "", err
	}
	return s.site.Access().Hosts[last] + " has had a power cut, and its server does not come back.", s.site.SwitchOn(ctx, name)
}

func (s *standalone) loseLogins(ctx context.Context) (string, error) {
	return loseLogins(ctx, s.api, "cert", s.ca.CA())
}

func (s *standalone) announceCA(context.Context) (_ string, err error) {
	s.old = s.ca
	if s.next, err = s.site.Access().Authority.Successor(); err != nil {
		return "", err
	}
	return "Nothing is broken yet. The cluster has to move from the CA old-ca.pem to the CA new-ca.pem.",
		s.writeFiles(map[string][]byte{"old-ca.pem": s.old.CA(), "new-ca.pem": s.next.CA()})
}

func (s *standalone) trustBoth(ctx context.Context) error {
	s.trusted = slices.Concat(s.old.CA(), s.next.CA())
	return s.issueAll(ctx)
}

func (s *standalone) useNewCA(ctx context.Context) error {
	s.ca = s.next
	return errors.Join(s.trustBoth(ctx), s.issueOwn())
}

func (s *standalone) trustNew(ctx context.Context) error {
	if s.ca != s.next {
		return errors.New("the nodes still get certificates of the old CA, and would not start without it")
	}
	s.trusted = s.next.CA()
	return s.issueAll(ctx)
}

func (s *standalone) requireNewCAOnly(ctx context.Context) error {
	all, err := roles.Read(ctx, s.api, "cert")
	for _, r := range all.Ours {
		if slices.ContainsFunc(r.CAs, certificatesOf(s.old.CA())[0].Equal) {
			return fmt.Errorf("the role %s still trusts the old CA", r.Name)
		}
	}
	return err
}
