package agent

import (
	"context"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/vault"
)

const agentTokenName = "agent.token"

// tokenInterval is the least time between two lookups that are in the audit log.
const tokenInterval = 10 * time.Minute

// givenToken is the entry for a token that a node without an auth block is given.
func givenToken(name string) expiry.Entry {
	return expiry.Entry{
		Kind: expiry.Token, Name: name, Renews: true,
		Remedy: "give the node a new periodic token: see imagebuild help create-roles",
	}
}

// watchToken keeps the date of the agent's token until the context ends.
func (a *Agent) watchToken(ctx context.Context) {
	var last []expiry.Entry
	// The first pause lets the verification renew the token.
	for pause := a.Interval; wait.Sleep(ctx, pause) == nil; {
		pause = a.Interval
		isGiven := a.Session.Possible() && !a.Session.LogsIn()
		if !isGiven || !expiry.LookupDue(last, time.Now()) || a.Member == nil || a.Member.Unsealed(ctx) != nil {
			continue
		}
		m := a.material.current.Load()
		ask := func(path string, out any) error {
			err := a.Session.TokenRenewer(a.ServerAddr, m.name, m.cas).Do(ctx, http.MethodGet, path, nil, out)
			if audited := vault.StatusCode(err) != 0 && !vault.NotForwarded(err); err == nil || audited {
				pause = tokenInterval
			}
			return err
		}
		last = givenToken(agentTokenName).VaultToken(ask, last, time.Now())
		a.dates.update(func() { a.dates.token = last })
	}
}

// RecordSnapshotToken leaves the date of the token for snapshots in a file, because the agent may not read the token.
func RecordSnapshotToken(ctx context.Context, source *cluster.Source, path string) error {
	last, _ := expiry.Read(path) // The first run of a boot finds none.
	if !expiry.LookupDue(last, time.Now()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	ask := func(path string, out any) error { return source.Read(ctx, path, out) }
	return expiry.Write(path, givenToken(expiry.SnapshotTokenName).VaultToken(ask, last, time.Now()))
}
