package comparison

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/operate/bundle"
)

// InForce compares the directory with what the nodes' present node.hcl has put in force.
type InForce struct {
	// Revocations record what only nodes have revoked. They precede every step that replaces a node.hcl or a machine.
	Revocations []clusterdir.Step
	// Credentials names those that an outdated node must get with its node.hcl, by the node's name. A value that was sent
	// by hand stays until its file changes, because the file may contain a secret that has leaked.
	Credentials map[string][]string
}

// CompareInForce returns what it has found out even with an error. outdated are the nodes that get another node.hcl.
func CompareInForce(ctx context.Context, r *clusterdir.Run, v clusterdir.View, outdated []clusterdir.Node) (InForce, error) {
	c := InForce{Credentials: map[string][]string{}}
	revokedOn := map[string][]clusterdir.Node{}
	var failures []error
	for _, n := range v.Select(func(n clusterdir.Node) bool { return n.Answers() && !n.IsForeign() }) {
		isOutdated := slices.Contains(clusterdir.Names(outdated), n.Name)
		inForce := n.Status.InForce
		var err error
		if isOutdated || !Stays(r, v, n) { // Only then is it worth a further request to an earlier node.
			inForce, err = bundle.InForce(ctx, n.Node, n.Status)
		}
		if err == nil && isOutdated {
			c.Credentials[n.Name], err = credentialsSince(ctx, r, n, inForce.Credentials)
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("cannot tell which revocations and credentials %s has: %w", n.Name, err))
		}
		for _, reported := range inForce.Revoked {
			if serial, valid := node.ParseSerial(reported); valid {
				revokedOn[serial] = append(revokedOn[serial], n)
			}
		}
	}
	var err error
	if len(revokedOn) > 0 {
		c.Revocations, err = keys.KeepRevocations(r.Dir, revokedOn, derived.FactsOf(r).Revoked)
	}
	return c, errors.Join(append(failures, err)...)
}

func credentialsSince(ctx context.Context, r *clusterdir.Run, n clusterdir.Node, earlier credential.Versions) ([]string, error) {
	wanted, err := r.Provider.NodeConfig(ctx, r, n)
	return credential.VersionsIn(wanted).Since(earlier), err
}

// Unsent returns the sorted names of the credentials that are due, and of the nodes that lack any of them.
func (c InForce) Unsent() (credentials, nodes []string) {
	for _, name := range slices.Sorted(maps.Keys(c.Credentials)) {
		if due := c.Credentials[name]; len(due) > 0 {
			credentials = append(credentials, due...)
			nodes = append(nodes, name)
		}
	}
	slices.Sort(credentials)
	return slices.Compact(credentials), nodes
}
