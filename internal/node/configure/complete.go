package configure

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// addresses are those of this node, without templates.
type addresses struct{ api, cluster string }

func (r *run) resolveAddresses(context.Context) error {
	api, apiErr := resolve(r.opts.Resolve, "api_addr", r.config.APIAddr, node.CheckURL)
	cluster, clusterErr := resolve(r.opts.Resolve, "cluster_addr", r.config.ClusterAddr, node.CheckClusterURL(r.opts.Baked.ClusterPort))
	r.own = addresses{api, cluster}
	return errors.Join(apiErr, clusterErr)
}

// identify completes the agent's part of node.hcl with the node's id and with what the templates and references stand
// for. A new node gets its id here.
func (r *run) identify(context.Context) error {
	nodeID, err := nodeIDFiles{r.opts.Root, r.opts.Random}.nodeID(r.machine, r.config.MovedFrom)
	if err != nil {
		return err
	}
	id := r.config.Identity
	id.NodeID = nodeID
	id.ConfigDigest = node.Digest(r.document.Content)
	id.APIAddr = r.own.api
	id.ClusterAddr = r.own.cluster
	id.CA = string(r.in.material.CA)
	id.Join.Leaders = r.in.leaders
	id.Telemetry = r.in.telemetry
	id.Audit = render.AuditDevices(r.opts.Server, r.config.Audit)
	id.DogStatsDRelay = render.DogStatsDRelay(*r.config, r.opts.Baked)
	r.config.Identity = id
	return nil
}

func resolve(expand func(string) (string, error), key, addr string, check func(string) error) (string, error) {
	if !node.Templated(addr) {
		return addr, nil
	}
	resolved, err := expand(addr)
	if err != nil {
		return "", fmt.Errorf("cannot resolve %s: %w", key, err)
	}
	resolved = node.TrimURL(resolved)
	if err := check(resolved); err != nil {
		hint := "correct the port in " + key
		if node.CheckURL(resolved) != nil {
			hint = interfaceHint(expand)
		}
		return "", hints.With(fmt.Errorf("%s: %q resolves to %q on this node: %w", key, addr, resolved, err), hint)
	}
	return resolved, nil
}

// interfaceHint returns a template that can be written into node.hcl as it stands, because backquotes need no escape.
func interfaceHint(expand func(string) (string, error)) string {
	found, _ := expand("{{ GetAllInterfaces | include `flags` `forwardable` | join `name` ` ` }}") // The hint is useful without them.
	names := slices.Compact(slices.Sorted(strings.FieldsSeq(found)))
	if len(names) == 0 {
		return "the template must match exactly one address; check the node's network, and select the interface, as in {{ GetInterfaceIP `eth0` }}"
	}
	return "the template must match exactly one address; select an interface (" + strings.Join(names, ", ") +
		"), as in {{ GetInterfaceIP `" + names[0] + "` }}"
}

// zonePath contains the zone that the cloud has reported last.
const zonePath = "/var/lib/hostcheck/zone"

// setZone gives Vault Enterprise the zone of the cloud as its redundancy zone, unless the server block sets one.
//
// With zones, autopilot keeps only one voter in each. The default therefore requires a server block, so that an
// upgrade alone changes no voter of a cluster without one.
func (r *run) setZone(ctx context.Context) error {
	const key = "autopilot_redundancy_zone"
	top := r.config.Server.Top()
	if top == nil || r.config.License == nil {
		return nil
	}
	raft := top.Block(settings.Raft)
	if v := raft.Get(key); v != nil {
		r.config.Zone = v.Text()
		return nil
	}
	r.config.Zone = r.zone()
	if r.config.Zone == "" {
		return nil
	}
	if raft == nil {
		raft = &settings.Block{Name: settings.Raft}
		top.Blocks = append(top.Blocks, raft)
	}
	raft.Set(key, r.config.Zone)
	r.opts.Log.InfoContext(ctx, "the redundancy zone is the zone of the cloud", "zone", r.config.Zone,
		"hint", "to keep every member a voter, set "+key+` = "" in the server block`)
	return nil
}

// cloudZone uses the stored zone while the metadata service is away, so that a member neither stops nor changes its zone.
func cloudZone(ctx context.Context, log *slog.Logger, root string, read func(context.Context) (string, error)) string {
	content, _ := text.ReadFile(filepath.Join(root, zonePath)) // missing on the first boot
	stored := strings.TrimSpace(string(content))
	if !cloud.IsZone(stored) {
		stored = ""
	}
	zone, err := read(ctx)
	if err != nil {
		log.WarnContext(ctx, "the node keeps the zone of its last boot", "zone", stored, "error", err)
		return stored
	}
	if zone != stored {
		if err := writeWithParents(root, zonePath, []byte(zone+"\n"), 0o644); err != nil {
			log.WarnContext(ctx, "cannot store the zone", "error", err)
		}
	}
	return zone
}

// omitMetricsOfOtherClouds keeps the server from exiting at its start for lack of a cloud's credentials. Only that cloud's metadata
// service can provide them, because a control forbids variables such as GOOGLE_APPLICATION_CREDENTIALS.
func (r *run) omitMetricsOfOtherClouds(ctx context.Context) error {
	telemetry := r.config.Server.Top().Block("telemetry")
	for _, p := range all.Providers() {
		setting := telemetry.Get(p.MetricsSetting)
		if setting == nil || r.machine.Platform == p.Name {
			continue
		}
		telemetry.Values = slices.DeleteFunc(telemetry.Values, func(v *settings.Value) bool { return v == setting })
		r.opts.Log.ErrorContext(ctx, "the server sends no metrics to a cloud in which it does not run, because it has no credentials",
			"cloud", p.Name, "hint", "remove "+p.MetricsSetting+" from node.hcl")
	}
	return nil
}

// serverVersion returns the version of OpenBao in the image, and warns if the settings of node.hcl may differ in it. None depends on Vault's.
func (r *run) serverVersion(ctx context.Context) release.Version {
	if r.opts.Server.ID != "openbao" {
		return release.Version{}
	}
	version := r.opts.Release
	if version == nil {
		version = release.OfProgram
	}
	v, err := version(filepath.Join(r.opts.Root, r.opts.Server.Binary))
	if v == (release.Version{}) {
		r.opts.Log.WarnContext(ctx, "cannot tell the version of OpenBao: assuming that it has all settings of node.hcl", "error", err)
		return v
	}
	if covered, until := release.Covered(r.opts.Server.ID, v); !covered {
		r.opts.Log.WarnContext(ctx, fmt.Sprintf("%s %s is newer than this hostcheck knows: check its release notes for changed settings", r.opts.Server.Name, v), "known_until", until)
	}
	return v
}

// findSealPlugins fills in the digests of the seals that are plugins.
func (r *run) findSealPlugins(ctx context.Context) (err error) {
	for _, seal := range r.config.Seal.All() {
		if seal.Plugin != "" {
			continue // the baseline lists it
		}
		var missing error
		seal.Plugin, missing = r.sealPlugin(ctx, seal.Type, r.version)
		err = errors.Join(err, missing)
	}
	return err
}

// sealPlugin returns the SHA-256 of the seal's plugin in the image; empty: the server has the seal built in.
func (r *run) sealPlugin(ctx context.Context, seal string, v release.Version) (string, error) {
	if r.opts.Server.ID != "openbao" || !slices.Contains(validate.PluginSeals, seal) {
		return "", nil
	}
	path := plugins.Directory(r.opts.Server) + "/" + seal
	f, err := os.Open(filepath.Join(r.opts.Root, path))
	switch {
	case errors.Is(err, fs.ErrNotExist) && release.SealPlugins.In(v):
		return "", hints.With(fmt.Errorf("OpenBao %s has the seal %s as a plugin, which is not in the image", v, seal), "bake the plugin as "+path+" with a plugin block of the type kms, or use the seal transit or static")
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("cannot read the seal's plugin: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil && info.Mode()&0o005 != 0o005 {
		return "", hints.With(fmt.Errorf("OpenBao's account cannot read and run the seal's plugin %s: its mode is %#o", path, info.Mode().Perm()), "bake it with the mode 0755")
	}
	sum, _, digestErr := digest.Of(ctx, f)
	if err := errors.Join(err, digestErr); err != nil {
		return "", fmt.Errorf("cannot read the seal's plugin: %s: %w", path, err)
	}
	return sum, nil
}
