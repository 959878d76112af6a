package configure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/outbound"
)

// applyOutbound puts the outbound rules with names or ports, and the proxy, into effect. It runs before anything reads
// a reference. A node that uses neither is left as it is.
func (o Options) applyOutbound(ctx context.Context, config *node.Config, zone func() string) error {
	if !config.StrictEgress() {
		if err := os.Remove(o.path(outbound.PlanPath)); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		o.awaitResolver(ctx, false)
		return errors.Join(o.Firewall.Replace(firewall.OutboundSets(nil, false)), o.applyProxy(ctx, config))
	}
	port := o.Baked.ResolverPort()
	if port == 0 {
		return nil // package preflight refuses the file
	}
	rules := config.EgressRules(apiZone(config, zone))
	if err := o.Firewall.Replace(firewall.OutboundSets(rules, true)); err != nil {
		return fmt.Errorf("cannot update the firewall sets: %w", err)
	}
	if err := o.writePlan(port, rules); err != nil {
		return err
	}
	o.awaitResolver(ctx, true)
	return o.applyProxy(ctx, config)
}

func (o Options) writePlan(port uint16, rules []node.EgressRule) error {
	plan := outbound.Plan{
		Port: port, Names: map[string][]uint16{},
		MetadataAccounts: o.accounts("root", o.Server.Account), TimeAccounts: o.accounts("_chrony", "chrony"),
	}
	for _, r := range rules {
		if r.Name != "" {
			plan.Names[r.Name] = append(plan.Names[r.Name], r.Port)
		}
	}
	path := o.path(outbound.PlanPath)
	content, err := json.Marshal(plan)
	if err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755)); err == nil {
		err = atomicfile.WriteFile(path, content, 0o644)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", outbound.PlanPath, err)
	}
	return nil
}

// accounts returns the user IDs of those accounts that exist.
func (o Options) accounts(names ...string) (ids []uint32) {
	for _, name := range names {
		if id, err := field(o.path("/etc/passwd"), name, 2); err == nil {
			ids = append(ids, uint32(id))
		}
	}
	return ids
}

// awaitResolver waits until systemd has started the resolver, or until the resolver has stopped. A resolver that fails
// must not keep the node down, so that is only logged.
func (o Options) awaitResolver(ctx context.Context, want bool) {
	if _, inKernel := o.Firewall.(firewall.Nftables); !inKernel {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	for range wait.Every(50 * time.Millisecond).Attempts(ctx) {
		if running, err := outbound.Running(); err == nil && running == want {
			return
		}
	}
	o.Log.ErrorContext(ctx, "hostcheck-outbound.service does not follow node.hcl, so the names in egress may be refused")
}
