package agent

import (
	"context"
	"crypto/x509"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// rolesInterval is between readings of the roles, each of which is in the audit log.
	rolesInterval = 30 * time.Minute
	// rolesPerInterval makes it longer for a mount with more roles.
	rolesPerInterval = 8
	// firstLoginRounds is how long the first login may take after an unseal. It is repeated if it meets an election.
	firstLoginRounds = 6
)

// watchRoles exports whether the login roles trust this node's CAs, until the context ends. The agent restarts when
// those CAs change, so it reports a CA that the roles lack at once.
func (a *Agent) watchRoles(ctx context.Context) {
	var failure once
	var due time.Time
	var readAt time.Time // zero after a failure
	roundsForLogin := firstLoginRounds
	for range wait.Every(a.Interval).Attempts(ctx) {
		isRecent := time.Now().Before(due) || a.Session.Unchanged(readAt)
		isKnown := isRecent && a.Session.HasToken() // A lost login does not wait for the next reading.
		if !a.Session.LogsIn() || isKnown || a.Member == nil || a.Member.Unsealed(ctx) != nil {
			continue
		}
		if !a.Session.HasToken() && roundsForLogin > 0 {
			roundsForLogin--
			continue
		}
		roundsForLogin = 0
		readAt = time.Now()
		states, read, err := a.readRoles(ctx)
		if err != nil {
			readAt = time.Time{}
		}
		a.Exporter.SetRoles(telemetry.Roles{Readable: err == nil, States: states})
		if err != nil && vault.StatusCode(err) != http.StatusForbidden {
			due = time.Now().Add(3 * a.Interval) // there is no token or no active node, so nothing was audited
			continue
		}
		pause := min(rolesInterval*time.Duration(1+read/rolesPerInterval), 24*time.Hour)
		if err != nil || slices.ContainsFunc(states, func(s roles.State) bool { return s.Missing > 0 }) {
			pause /= 6 // so that the alert ends soon after the remedy
		}
		due = time.Now().Add(pause)
		if err != nil && failure.changed(err.Error()) {
			a.Log.WarnContext(ctx, "cannot read the login roles: update the policies with `imagebuild roles install`", "error", err)
		}
	}
}

// readRoles also returns how many roles it has read. It leaves logging in to the verification.
func (a *Agent) readRoles(ctx context.Context) (_ []roles.State, read int, _ error) {
	id, err := ReadIdentity(a.Identity)
	m := a.material.current.Load()
	if err != nil || id.Auth == nil || m.cert == nil || !a.Session.HasToken() {
		return nil, 0, errors.New("the agent has not logged in")
	}
	all, err := roles.Read(ctx, a.Session.TokenRenewer(a.ServerAddr, m.name, m.cas).Do, id.Auth.Mount)
	if err != nil {
		return nil, 0, err
	}
	chain, cas := m.certificates()
	a.dates.update(func() { a.dates.roles = roleDates(all.Ours, chain) })
	return all.States(cas, chain, time.Now()), len(all.Ours) + len(all.Others), nil
}

// roleDates lists the CAs of the login roles. It never returns nil. People usually have certificates from the node's CA
// if a role contains it, so that CA counts until the nodes have left it.
func roleDates(all []roles.Role, chain []*x509.Certificate) []expiry.Entry {
	entries := []expiry.Entry{}
	for _, r := range all {
		e := expiry.Entry{Name: "role/" + r.Name, Remedy: "add the new CA with `imagebuild roles trust`: see imagebuild help login-roles"}
		entries = append(entries, e.Bundle(r.CAs, chain)...)
	}
	return entries
}
