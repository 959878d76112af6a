package configure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/outbound"
)

// applyOutbound puts the outbound rules with names or ports, and the proxy, into effect. It runs before anything reads
// a reference. A node that uses neither is left as it is. restored may be nil, and otherwise replaces the proxy's settings.
func (f firewallSetup) applyOutbound(ctx context.Context, config *node.Config, restored *proxy.Settings) error {
	if !config.StrictEgress() {
		if err := os.Remove(filepath.Join(f.root, outbound.PlanPath)); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		f.awaitResolver(ctx, false)
		return errors.Join(f.sets.Replace(firewall.OutboundSets(nil, false)), f.applyProxy(ctx, config, restored))
	}
	rules := config.EgressRules(apiZone(config, f.zone))
	if err := f.sets.Replace(firewall.OutboundSets(rules, true)); err != nil {
		return fmt.Errorf("cannot update the firewall sets: %w", err)
	}
	if err := f.writePlan(rules); err != nil {
		return err
	}
	f.awaitResolver(ctx, true)
	return f.applyProxy(ctx, config, restored)
}

func (f firewallSetup) writePlan(rules []node.EgressRule) error {
	plan := outbound.Plan{
		Port: f.baked.ResolverPort(), Names: map[string][]uint16{},
		MetadataAccounts: accounts(f.root, "root", f.account), TimeAccounts: accounts(f.root, "_chrony", "chrony"),
	}
	for _, r := range rules {
		if r.Name != "" {
			plan.Names[r.Name] = append(plan.Names[r.Name], r.Port)
		}
	}
	content, err := json.Marshal(plan)
	if err == nil {
		err = writeWithParents(f.root, outbound.PlanPath, content, 0o644)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", outbound.PlanPath, err)
	}
	return nil
}

// accounts returns the user IDs of those accounts that exist.
func accounts(root string, names ...string) (ids []uint32) {
	for _, name := range names {
		if id, err := field(filepath.Join(root, "/etc/passwd"), name, 2); err == nil {
			ids = append(ids, uint32(id))
		}
	}
	return ids
}

// awaitResolver waits until systemd has started the resolver, or until the resolver has stopped. A resolver that fails
// must not keep the node down, so that is only logged.
func (f firewallSetup) awaitResolver(ctx context.Context, want bool) {
	if _, inKernel := f.sets.(firewall.Nftables); !inKernel {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	for range wait.Every(50 * time.Millisecond).Attempts(ctx) {
		if running, err := outbound.Running(); err == nil && running == want {
			return
		}
	}
	f.log.ErrorContext(ctx, "hostcheck-outbound.service does not follow node.hcl, so the names in egress may be refused")
}

// probeAccount runs the operation probe, which connects as the other clients do.
const probeAccount = "hostcheck-diagnose"

// applyProxy writes the proxy's settings for hostcheck and for the server, or removes them.
func (f firewallSetup) applyProxy(ctx context.Context, config *node.Config, restored *proxy.Settings) error {
	if config.Proxy == nil {
		for _, path := range []string{proxy.Path, proxy.ServerEnvironment} {
			if err := os.Remove(filepath.Join(f.root, path)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return nil
	}
	if restored != nil {
		return f.writeProxy(*restored)
	}
	settings := config.ProxySettings(f.baked.MetadataEgress)
	if from := config.Proxy.Credentials; from != "" {
		// The exceptions decide how the node reaches a secret store that has the credentials.
		if _, err := os.Stat(filepath.Join(f.root, proxy.Path)); err != nil {
			if err := f.writeProxy(settings); err != nil {
				return err
			}
		}
		line, err := f.reader.Line(ctx, from)
		if err != nil {
			return fmt.Errorf("proxy.credentials: %w", err)
		}
		user, password, ok := strings.Cut(string(line.Reveal()), ":")
		if !ok || user == "" {
			return hints.With(fmt.Errorf("proxy.credentials: %s has an invalid value", from.Name()),
				"write USER:PASSWORD in one line, without escaping")
		}
		settings.URL = strings.Replace(settings.URL, "://", "://"+url.UserPassword(user, password).String()+"@", 1)
	}
	return f.writeProxy(settings)
}

func (f firewallSetup) writeProxy(settings proxy.Settings) error {
	group, err := lookupOwner(filepath.Join(f.root, "/etc"), probeAccount)
	if err != nil {
		return err
	}
	content, err := json.Marshal(settings)
	if err != nil {
		return err
	}
	return errors.Join(group.file(filepath.Join(f.root, proxy.Path), content),
		atomicfile.WriteFile(filepath.Join(f.root, proxy.ServerEnvironment), settings.Environment(), 0o600))
}
