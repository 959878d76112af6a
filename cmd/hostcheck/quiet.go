package main

import (
	"context"
	"log/slog"
	"time"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

// newQuietWatch returns what keeps the agent from repeating its questions to the server of an idle cluster.
func newQuietWatch(own baked, credentials string, session *cluster.Session, log *slog.Logger) *cluster.QuietWatch {
	activity := &logs.Activity{Counters: logs.CountersPath, Directory: own.server.Audit, Database: own.server.Database()}
	connect := func(ctx context.Context) (*cluster.Joiner, *cluster.Agents, error) {
		id, err := agent.ReadIdentity(node.IdentityPath)
		if err != nil {
			return nil, nil, err
		}
		// A node without a certificate would report that at each look.
		o := agent.JoinOptions(id, own.server, own.serverAddr(), credentials, session, slog.New(slog.DiscardHandler))
		o.Discover = own.discover(log)
		joiner := cluster.New(o)
		return joiner, joiner.Agents(ctx, own.agentPort, firewall.Nftables{}.IsPeer), nil
	}
	lastRequest := func(activeSince time.Time) time.Time {
		if sealhealth.Last("/").Fails() { // The standbys then check the seal themselves.
			return time.Now()
		}
		return activity.LastRequest(activeSince)
	}
	return &cluster.QuietWatch{LastRequest: lastRequest, Connect: connect}
}
