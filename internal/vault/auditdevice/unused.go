package auditdevice

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// Unused returns the paths of those listed devices to which the active server sends no entries.
//
// A server that cannot open a device when it becomes active goes on without it, and still lists it. But it counts the
// entries for each open device, also those that fail, and the request for these counts is itself audited. So a device
// is unused if its count stands still while that of another device moves. This needs only what the agent's policy has
// always allowed, which sys/audit-hash is not. If the server does not show the counts, no device is returned.
func Unused(ctx context.Context, server *vault.Client, token []byte, listed Table) ([]string, error) {
	paths := slices.DeleteFunc(listed.Paths(), func(path string) bool { return !listed[path].getsEveryEntry() || !hasMetric(path) })
	if len(paths) < 2 { // A server without any open device does not become active.
		return nil, nil
	}
	first, err := readCounts(ctx, server, token)
	if err != nil || len(first) == 0 {
		return nil, err
	}
	second, err := readCounts(ctx, server, token)
	if err != nil || len(second.unchangedSince(first, paths)) == 0 {
		return nil, err
	}

	// A device may just have been disabled. This request is also audited if the metrics are public.
	current, err := Read(ctx, func(ctx context.Context, path string, out any) error { return server.Read(ctx, path, token, out) })
	if err != nil {
		return nil, err
	}
	paths = slices.DeleteFunc(paths, func(path string) bool { return !current.Has(path) })
	third, err := readCounts(ctx, server, token)
	if err != nil || len(third) == 0 {
		return nil, err
	}
	unused := third.unchangedSince(first, paths)
	anotherHasMoved := len(unused) < len(paths)
	if !anotherHasMoved {
		return nil, nil
	}
	return unused, nil
}

func (d Device) getsEveryEntry() bool {
	isFallback, _ := config.Bool(d.Options["fallback"])
	return d.Options["filter"] == "" && !isFallback
}
