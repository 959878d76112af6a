package configure

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/cloud"
)

// zonePath contains the zone that the cloud has reported last.
const zonePath = "/var/lib/hostcheck/zone"

// setZone gives Vault Enterprise the zone of the cloud as its redundancy zone, unless the server block sets one.
//
// With zones, autopilot keeps only one voter in each. The default therefore requires a server block, which no node.hcl
// of an earlier release contains: an upgrade alone changes no voter.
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
	path := filepath.Join(root, zonePath)
	content, _ := text.ReadFile(path) // missing on the first boot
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
		if err = os.MkdirAll(filepath.Dir(path), 0o755); err == nil {
			err = atomicfile.WriteFile(path, []byte(zone+"\n"), 0o644)
		}
		if err != nil {
			log.WarnContext(ctx, "cannot store the zone", "error", err)
		}
	}
	return zone
}
