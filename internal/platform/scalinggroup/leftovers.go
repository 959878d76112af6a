package scalinggroup

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// leftovers reads the state and the notes again.
func (p *teardown) leftovers(ctx context.Context) ([]platform.Leftover, error) {
	now, err := p.freshState(ctx, p.run)
	if err != nil || now.Schema == "" {
		return nil, err
	}
	all, err := p.terraform.resources(ctx)
	if err != nil {
		return nil, err
	}
	var left []platform.Leftover
	add := func(mayCost bool, format string, arguments ...any) {
		left = append(left, platform.Leftover{Task: clusterdir.Task{Text: fmt.Sprintf(format, arguments...)}, MayCost: mayCost})
	}
	for _, r := range all.where(p.isKept) {
		if description := p.cloud.Kept[r.localAddress()]; description != "" {
			add(true, "%s: %s", description, r.ids())
		}
	}
	if p.root.Has("existing_key") {
		add(true, "The seal's key, which existing_key in %s names.", p.dir.Path(RootFile))
	}
	if secrets := p.secrets(); now.Secret != "" && len(secrets) > 0 {
		add(true, "These secrets, as far as they were made: %s", strings.Join(secrets, ", "))
	}
	if images := now.images(); len(images) > 0 {
		add(true, "The published images: %s", strings.Join(images, ", "))
	}
	directory, _ := p.dir.Record() // The plan has read it.
	if p.seen.mayLackImages(directory.Image) {
		add(true, "Any older image of this cluster, because %s does not list them all.", RecordObject)
	}
	if others := all.where(func(r resource) bool { return !r.isOwn() }); len(others) > 0 {
		add(true, "Your own resources in Terraform's state: %s", strings.Join(others.addresses(), ", "))
	}
	if needed := all.where(func(r resource) bool { return r.isOwn() && !p.isKept(r) }); len(needed) > 0 {
		add(true, "The resources on which these depend in Terraform's state: %s", strings.Join(needed.addresses(), ", "))
	}
	store := p.account.Store()
	if len(all) > 0 { // The state is still needed.
		store.Commands = nil
	}
	left = append(left, platform.Leftover{Task: store, MayCost: true})
	if p.hasPurged {
		add(false, "%s", p.cloud.AfterDeletion)
	}
	if !p.root.Has("dns_record") && p.seen.hasApplied() {
		add(false, "The DNS name %s, if you have pointed it at the load balancer.", p.cluster.Hostname)
	}
	return left, nil
}
