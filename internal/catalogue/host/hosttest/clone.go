package hosttest

import "maps"

// CloneTree returns a host at rest with a copy of the files of h. Changes to either host do not affect the other.
func (h *Host) CloneTree() *Host {
	h.mu.RLock()
	defer h.mu.RUnlock()
	clone := New()
	clone.files = maps.Clone(h.files)
	return clone.AtRest()
}
