package rollout

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// sharedPorts must be the same in all images of a cluster: a node's firewall lets it reach its peers only at its own ports, and a rollout looks for
// all agents at one port.
var sharedPorts = []string{"api_port", "cluster_port", "agent_port"}

// Admits returns an error if a node of the target's image could not join the cluster.
func (t Target) Admits(c Cluster) error {
	for _, id := range slices.Sorted(maps.Keys(t.Waivers)) {
		if expires := t.Waivers[id]; !time.Now().Before(expires) {
			return cannot("fix the control or renew the waiver, and bake the image again", "its waiver of %s expired on %s", id, expires.Format(time.DateOnly))
		}
	}
	for _, m := range c.Members {
		if own := t.Parameters["cluster_port"]; own != "" && own != m.Port && slices.Contains(t.Foreign, m.ID) {
			return cannot("bake the image with the cluster's ports", "its cluster_port is %s, and %s uses %s", own, m.ID, m.Port)
		}
		if !m.Active {
			continue // a standby with a newer server does not stand in the way of going back
		}
		if t.Server != "" && m.Profile.Server != "" && t.Server != m.Profile.Server {
			return cannot("bake the image with the cluster's server", "its server is %s, and the cluster runs %s", t.Server, m.Profile.Server)
		}
		if err := t.checkRelease(m); err != nil {
			return err
		}
		for _, name := range sharedPorts {
			if own, theirs := t.Parameters[name], m.Profile.Parameters[name]; own != "" && theirs != "" && own != theirs {
				return cannot("bake the image with the cluster's ports", "its %s is %s, and the cluster uses %s", name, own, theirs)
			}
		}
	}
	return nil
}

// checkRelease returns an error if the target's server could not follow the active node.
func (t Target) checkRelease(active Member) error {
	own, ownKnown := release.Parse(t.Release)
	theirs, known := release.Parse(active.Release)
	if !ownKnown || !known {
		return nil
	}
	if own.Line().Before(theirs.Line()) {
		return cannot("bake the image with that release or a newer one; to go back, restore a snapshot into a new cluster (see imagebuild help restore)",
			"its server is release %s, which is older than %s of the active node %s", own, theirs, active.ID)
	}
	fix := release.ForwardsToOlder
	lacksFix := t.Server == fix.Product && own.Line() == fix.Since.Line() && !fix.In(own)
	if lacksFix && theirs.Before(own.Line()) {
		return cannot(fmt.Sprintf("bake the image with release %s or a newer one", fix.Since),
			"its server is release %s, which cannot forward requests to %s of the active node %s", own, theirs, active.ID)
	}
	return nil
}

func cannot(hint, reason string, args ...any) error {
	return hints.With(fmt.Errorf("a node of this image could not join: "+reason, args...), hint)
}
