package cluster

import (
	"context"
	"net/url"
)

// Candidates returns the hosts that the join block leads to, as far as they can be found. A machine that waits for its
// key holders is among them before it is a member.
func (j *Joiner) Candidates(ctx context.Context) []string {
	candidates, _ := find(ctx, j.Identity, j.Resolver, j.Discover)
	var hosts []string
	for _, c := range candidates {
		if u, err := url.Parse(c.address); err == nil {
			hosts = append(hosts, u.Hostname())
		}
	}
	return hosts
}
