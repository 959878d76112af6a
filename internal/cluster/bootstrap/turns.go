package bootstrap

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// turns enables the KV engine that the nodes use as a lock, so that only one is removed at a time. It holds a single key, which can only be
// written with check-and-set.
func (r *run) turns(ctx context.Context) error {
	mount, _, _ := strings.Cut(quorum.LockPath, "/")
	var there struct {
		Data map[string]struct {
			Type    string            `json:"type"`
			Options map[string]string `json:"options"`
		} `json:"data"`
	}
	if err := r.asRoot(ctx, http.MethodGet, "sys/mounts", nil, &there); err != nil {
		return err
	}
	if old, ok := there.Data[mount+"/"]; !ok {
		request := map[string]any{"type": "kv", "description": "hostcheck: one node at a time is retired", "options": map[string]string{"version": "2"}}
		if err := r.asRoot(ctx, http.MethodPost, "sys/mounts/"+mount, request, nil); err != nil {
			return err
		}
	} else if old.Type != "kv" || old.Options["version"] != "2" {
		return fmt.Errorf("%s/ exists already and is not a KV engine of version 2", mount)
	}
	if err := r.reached("turns: mounted"); err != nil {
		return err
	}
	// A new KV engine rejects requests for a moment, until it has set itself up.
	return r.until(ctx, r.Limits.API, func(ctx context.Context) error {
		return r.asRoot(ctx, http.MethodPost, mount+"/config", map[string]any{"cas_required": true, "max_versions": 1}, nil)
	})
}
