package mistakes

import (
	"context"
	"errors"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// person is an admin who may hold shares. The methods do what the commands do, and judge each success.
type person struct {
	*keyScene
	name    string
	key     *age.X25519Identity
	folder  keyshares.Folder
	session *nodeclient.Session
	given   *holder.Given // --share
	// reading is what happens while the person reads a plan.
	reading func()
}

// act is a command. It returns an error if its exit status is not 0.
type act func(person, context.Context) error

func (p person) does(ctx context.Context, what string, command act) error {
	p.logf("%s$ %s", p.name, what)
	err := command(p, ctx)
	p.logf("  %s of %s has ended with the error %v", what, p.name, err)
	return err
}

func (p person) holder() *holder.Holder {
	identity := &holder.Identity{Keys: func() ([]age.Identity, error) { return []age.Identity{p.key}, nil }}
	h := holder.New(p.session, identity, func(sentence string) { p.logf("  %s: %s", p.name, sentence) })
	h.Folder = p.folder
	h.Given = p.given
	return h
}

func (p person) fetch(ctx context.Context) error {
	nodes, err := p.session.Including(ctx, nil)
	if err != nil {
		return err
	}
	kept, silent := holder.Outstanding(ctx, nodes)
	if _, err := p.holder().Fetch(ctx, kept); err != nil {
		return err
	}
	for _, k := range kept {
		if k.Recipient != p.key.Recipient().String() {
			continue
		}
		secret := p.open(k.Envelope)
		p.requireSeen(slices.Contains(p.saved(), secret) && !slices.Contains(p.kept(), secret), "%s has moved to its owner", k)
	}
	return silent
}

func (p person) unseal(ctx context.Context) error {
	u := holder.Unsealer{Holder: p.holder()}
	targets, err := u.Plan(ctx)
	if err != nil {
		return err
	}
	u.Give(ctx, targets)
	for _, t := range targets {
		err = errors.Join(err, t.Err)
	}
	return err
}

// unsealCalmly is for moments in which nothing else happens, so that the servers are still as the command saw them.
func (p person) unsealCalmly(ctx context.Context) error {
	if err := p.unseal(ctx); err != nil {
		return err
	}
	for _, i := range p.running() {
		served := look(p.model, i, func(m *machine) bool {
			return m.server != nil && (m.server.unsealed || p.ownsOneOf(m.server.collected))
		})
		p.requireSeen(served, "machine %d is unsealed or has the share of %s", i, p.name)
	}
	return nil
}

func (p person) unsealAndWait(ctx context.Context) error {
	u := holder.Unsealer{Holder: p.holder(), Stays: true}
	targets, err := u.Plan(ctx)
	if err := errors.Join(err, u.CheckStay(targets)); err != nil {
		return err
	}
	u.Give(ctx, targets)
	u.Wait(ctx, targets, 15*time.Second)
	return nil
}

func (p person) meet(ctx context.Context) (*holder.Connection, error) {
	m, err := p.holder().Connect(ctx, p.purpose)
	if err != nil {
		return nil, err
	}
	return m, m.Read(ctx)
}

func starting(roster keyshares.Roster) act {
	return func(p person, ctx context.Context) error {
		m, err := p.meet(ctx)
		if err != nil {
			return err
		}
		p.reading()
		if err := m.Start(ctx, roster); err != nil {
			return err
		}
		c := p.ceremony(m.Running.ID)
		asWished := c.purpose == keyshares.GenerateRoot || c.Threshold == roster.Threshold && len(c.ShareKeys) == len(roster.Holders)
		p.requireSeen(asWished && m.Running.For.Equal(roster), "the ceremony %s is for %v", c.id, roster.Names())
		return nil
	}
}

func (p person) cancel(ctx context.Context) error {
	m, err := p.meet(ctx)
	if err != nil || m.Running == nil {
		return err
	}
	id := m.Running.ID
	p.reading()
	if err := m.Cancel(ctx); err != nil {
		return err
	}
	p.requireSeen(p.current().id != id && !p.ceremony(id).finished, "the ceremony %s has ended without a result", id)
	return nil
}

func (p person) approve(ctx context.Context) error {
	m, err := p.meet(ctx)
	if err != nil {
		return err
	}
	if err := m.Prepare(ctx); err != nil {
		return err
	}
	confirmed := *m.Running
	p.reading()
	if err := m.Approve(ctx); err != nil {
		return err
	}
	c := p.ceremony(confirmed.ID)
	cameTooLate := confirmed.Stage == keyshares.Approving && c.made != nil
	p.requireSeen(m.Running.ID == c.id, "the share went to the ceremony %s, which was confirmed", c.id)
	p.requireSeen(p.given != nil || p.ownsOneOf(c.got) || cameTooLate, "the ceremony %s has got the share of %s", c.id, p.name)
	if m.Running.Stage == keyshares.Finished {
		p.requireSeen(c.finished, "the ceremony %s has finished", c.id)
		p.requireSeen(c.token == "" || slices.Contains(p.kept(), c.token), "the root token waits for its owner")
	}
	return nil
}

// ownsOneOf reports whether one of the secrets is on this person's computer.
func (p person) ownsOneOf(secrets []string) bool {
	return slices.ContainsFunc(p.secretsIn(p.folder), func(own string) bool { return slices.Contains(secrets, own) })
}
