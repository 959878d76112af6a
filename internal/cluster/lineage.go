package cluster

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

const (
	// lineageInterval is how often a standby asks the same active node for its lineage.
	lineageInterval = time.Hour
	// After lineageTries failures it waits lineagePause between requests. A server that others have installed has no agent.
	lineageTries = 6
	lineagePause = 2 * time.Minute
)

// lineageSource is the active node that this node has last asked for its lineage.
type lineageSource struct {
	host     string
	next     time.Time
	failures int
}

// followLineage takes the lineage of the active node at an address. A failure never holds a member up, and the next call
// tries again.
func (j *Joiner) followLineage(ctx context.Context, active string) {
	host := node.Host(active)
	if j.lineageSource.host != host {
		j.lineageSource = lineageSource{host: host}
	}
	if j.AgentPort == "" || time.Now().Before(j.lineageSource.next) {
		return
	}
	err := j.takeLineage(ctx, host)
	if err == nil {
		j.lineageSource = lineageSource{host: host, next: time.Now().Add(lineageInterval)}
		return
	}
	j.lineageSource.failures++
	if j.lineageSource.failures == lineageTries {
		j.Log.WarnContext(ctx, "cannot get the cluster's lineage from the active node", "host", host, "error", err)
	}
	if j.lineageSource.failures >= lineageTries {
		j.lineageSource.next = time.Now().Add(lineagePause)
	}
}

// followActiveLineage is [Joiner.followLineage] for a member.
func (j *Joiner) followActiveLineage(ctx context.Context, own serverState) {
	if own.followsAnother(j.Identity) {
		j.followLineage(ctx, own.leaderCluster)
	}
}

func (j *Joiner) takeLineage(ctx context.Context, host string) error {
	agents := j.Agents(ctx, j.AgentPort, j.IsPeer)
	defer agents.Close()
	id, err := agents.lineageOf(ctx, host)
	if err != nil || id == lineage.Read(j.StateDir) {
		return err
	}
	return lineage.Write(j.StateDir, id)
}

func (a *Agents) lineageOf(ctx context.Context, host string) (lineage.ID, error) {
	line, err := a.get(ctx, a.clientFor(a.others([]string{host})[host]), host, lineage.Endpoint)
	if err != nil {
		return lineage.Unnamed, err
	}
	return lineage.Parse(line)
}

// noteOtherData names the lineage of a member that has got the data of another cluster, which may be unnamed too.
func (j *Joiner) noteOtherData() error {
	j.lineageSource = lineageSource{}
	if lineage.Read(j.StateDir) != lineage.Unnamed {
		return nil
	}
	return lineage.Write(j.StateDir, lineage.New(time.Now()))
}
