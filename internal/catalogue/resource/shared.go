package resource

import (
	"slices"
	"strings"
)

// sharedKinds are about something that all members of a cluster have in common: the time servers, and the settings and tokens in the cluster's
// storage.
var sharedKinds = []string{"clock", "audit_devices", "root_tokens", "user_lockout", "autopilot"}

// The sources of the observations of tls_listener that depend on the date end like this. Stored reports have the same endings.
const (
	validitySource = " validity"
	expirySource   = " expiry"
)

// Shared reports whether an observation is about something that can change for all members of a cluster at the same moment, while their hosts
// stay as they are. Taking a node out of service for it would take all of them out. Anything that is not listed here is about the host.
//
// The answer depends on the kind and not on the control, so that it also holds for site controls and for stored baselines.
func Shared(kind, source string) bool {
	if kind == "tls_listener" {
		return strings.HasSuffix(source, validitySource) || strings.HasSuffix(source, expirySource)
	}
	return slices.Contains(sharedKinds, kind)
}
