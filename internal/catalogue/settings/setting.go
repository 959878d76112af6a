package settings

import (
	"slices"
	"strings"
	"sync"
)

// Class says what happens to a setting.
type Class string

// The classes.
const (
	Free    Class = "free"    // passed on
	Bounded Class = "bounded" // passed on within bounds
	Ours    Class = "ours"    // refused, because the node sets it
	Unsafe  Class = "unsafe"  // refused
	Unknown Class = "unknown" // refused, unless the parameter [Extra] names it
)

// Topic is a group of settings that one control verifies.
type Topic string

// The topics.
const (
	Access    Topic = "access" // past policies, the firewall or the data partition
	Debugging Topic = "debugging"
	Endpoints Topic = "endpoints"
	General   Topic = "general"
	Leases    Topic = "leases"
	Lockout   Topic = "lockout"
	Plugins   Topic = "plugins"
	Proxies   Topic = "proxies"
	Requests  Topic = "requests"
	TLS       Topic = "tls"
)

// Topics are all topics.
var Topics = []Topic{Access, Debugging, Endpoints, General, Leases, Lockout, Plugins, Proxies, Requests, TLS}

// ParametersOf returns the parameters of the bake that the settings of a topic depend on, except [ProxyNetworks].
func ParametersOf(topic Topic) []string {
	names := map[Topic][]string{General: {Extra, "api_port"}, Proxies: {ProxyCertificates}}[topic]
	for _, s := range Table() {
		if name, isParameter := strings.CutPrefix(s.Default, "$"); s.Topic == topic && isParameter {
			names = append(names, name)
		}
		if bound := s.AtMost + s.AtLeast; s.Topic == topic && bound != "" {
			names = append(names, bound)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Setting is one row of the [Table].
type Setting struct {
	// Name consists of blocks, labels and key: "listener.tcp.max_request_size". "*" is any one of them, or any end of
	// one. An unsafe block, or one of ours, has one row for all of its content.
	Name  string
	Class Class
	Topic Topic
	Only  string // the server that has the setting; empty: both
	Type  Type
	// Default is the value without a server block, if the node sets one. "$name" is a parameter of the bake.
	Default string
	// AtMost and AtLeast name the parameter of the bake that bounds the value.
	AtMost, AtLeast string
	// Harmless is a value of an unsafe setting, or of one of ours, that says what the node does anyway. It is accepted,
	// and not passed on. "${server.data}" and the other variables of the catalogue are replaced.
	Harmless string
	// Why is the reason for a refusal, and Instead its remedy.
	Why, Instead string
	// Further means that only further listeners may have the setting, for the reason Why.
	Further bool
}

// Find returns the row of a server for a name. Its class is [Unknown] if there is none.
func Find(server, name string) Setting {
	for at := name; ; {
		for _, s := range rowsByDepth()[strings.Count(at, ".")] {
			refused := s.Class == Ours || s.Class == Unsafe
			if (at == name || refused && !isBlock(at)) && (s.Only == "" || s.Only == server) && matches(s.Name, at) {
				return s
			}
		}
		end := strings.LastIndexByte(at, '.')
		if end < 0 {
			return Setting{Name: name, Class: Unknown, Topic: General}
		}
		at = at[:end]
	}
}

var rowsByDepth = sync.OnceValue(func() map[int][]Setting {
	rows := map[int][]Setting{}
	for _, s := range Table() {
		rows[strings.Count(s.Name, ".")] = append(rows[strings.Count(s.Name, ".")], s)
	}
	return rows
})

// matches compares a name with a pattern of the same depth.
func matches(pattern, name string) bool {
	if !strings.Contains(pattern, "*") {
		return pattern == name
	}
	for p := range strings.SplitSeq(pattern, ".") {
		var part string
		part, name, _ = strings.Cut(name, ".")
		if start, open := strings.CutSuffix(p, "*"); part != p && !(open && strings.HasPrefix(part, start)) {
			return false
		}
	}
	return true
}

// The blocks that other packages ask for.
const (
	Listener = "listener.tcp"
	Raft     = "storage.raft"
	Consul   = "service_registration.consul"
	Headers  = Listener + ".custom_response_headers"

	RedirectHeaders = Headers + ".307"
)

// blocks are the blocks whose content has rows of its own.
var blocks = []string{
	Listener, Listener + ".telemetry", Listener + ".profiling", Listener + ".inflight_requests_logging", Headers,
	Raft, Consul, "telemetry", "replication", "adaptive_overload_protection", "reporting", "reporting.license",
	"sentinel", "user_lockout.all", "user_lockout.approle", "user_lockout.ldap", "user_lockout.userpass",
}

func isBlock(name string) bool { return slices.Contains(blocks, name) }

// isLabelled reports whether a top-level block has a label.
func isLabelled(kind string) bool {
	return slices.Contains([]string{"listener", "service_registration", "storage", "user_lockout"}, kind)
}

// IsTopLevel reports whether a server's configuration can have a setting or block of this name at its top level.
func IsTopLevel(name string) bool {
	return slices.ContainsFunc(Table(), func(s Setting) bool { return s.Name == name || strings.HasPrefix(s.Name, name+".") })
}
