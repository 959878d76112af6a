//go:build !linux

package snapshot

import "math"

// spareRoom sets no limit, because only Linux runs on a node.
func spareRoom(string) int64 { return math.MaxInt64 }
