//go:build !linux

package failover

// sameOwner is for nodes, which run Linux.
func sameOwner(_, _ string) bool { return false }
