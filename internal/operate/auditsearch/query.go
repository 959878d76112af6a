package auditsearch

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Query selects entries. An entry must match each field that is set, and one value of a list.
type Query struct {
	Since, Until time.Time // Until is excluded
	// Paths also match what lies below them. A "*" matches any text, and a segment "+" any segment.
	Paths      []string
	People     []string
	Operations []string // of [Operations]
}

// Operations are the names that a query accepts. All but "write" are the server's, and "delete" is wider.
var Operations = []string{
	"read", "list", "write", "create", "update", "patch", "delete", "scan", "recover", "header", "help", "renew", "revoke", "rollback",
}

// writes are the operations for which "write" stands. "vault kv put" is a create or an update.
var writes = []string{"create", "update", "patch"}

// kvSections are the segments that version 2 of the KV engine has between its mount and a secret's name.
var kvSections = []string{"data", "metadata", "detailed-metadata", "subkeys", "delete", "undelete", "destroy"}

// matcher is a compiled query.
type matcher struct {
	Query
	paths   *regexp.Regexp // nil: all
	parents *regexp.Regexp // what can contain one of the paths
}

func newMatcher(q Query) *matcher {
	m := &matcher{Query: q}
	if slices.Contains(q.Operations, "write") {
		m.Operations = slices.Concat(q.Operations, writes)
	}
	var paths, parents []string
	for _, p := range q.Paths {
		segments := segmentPatterns(p)
		paths = append(paths, strings.Join(segments, "/"))
		parents = append(parents, parentPatterns(segments)...)
	}
	if len(paths) > 0 {
		// Case is ignored, because the servers ignore it in the names of users, policies and most roles.
		m.paths = regexp.MustCompile(`(?is)^(?:` + strings.Join(paths, "|") + `)(?:/|$)`)
		m.parents = regexp.MustCompile(`(?is)^(?:` + strings.Join(parents, "|") + `)$`)
	}
	return m
}

// anyText is the pattern of a "*".
const anyText = `.*`

func segmentPatterns(typed string) []string {
	typed = clean(strings.TrimPrefix(strings.ToValidUTF8(typed, "\ufffd"), "/v1/"))
	if typed == "." || typed == "" {
		return []string{anyText}
	}
	segments := strings.Split(typed, "/")
	for i, segment := range segments {
		segments[i] = strings.ReplaceAll(regexp.QuoteMeta(segment), `\*`, anyText)
		if segment == "+" {
			segments[i] = `[^/]+`
		}
	}
	return segments
}

// maxMountDepth bounds the segments of a mount's path, together with its namespace.
const maxMountDepth = 32

// parentPatterns returns a pattern for each beginning of a path. Anything can follow a "*".
func parentPatterns(segments []string) []string {
	var parents []string
	for i := range min(len(segments), maxMountDepth) {
		parent := strings.Join(segments[:i+1], "/")
		if before, _, hasStar := strings.Cut(parent, anyText); hasStar {
			return append(parents, before+anyText)
		}
		parents = append(parents, parent)
	}
	return parents
}

func clean(p string) string { return strings.TrimPrefix(path.Clean(p), "/") }

// matches leaves the people to [senders], because one entry does not always name its sender.
func (m *matcher) matches(e *entry) bool {
	switch {
	case e.Time.Before(m.Since), m.isPast(e.Time):
		return false
	case len(m.Operations) > 0 && !m.matchesOperation(&e.Request):
		return false
	}
	return m.paths == nil || m.matchesPath(e)
}

func (m *matcher) matchesOperation(r *request) bool {
	return slices.Contains(m.Operations, r.Operation) || slices.Contains(m.Operations, "delete") && r.deletes()
}

// isPast reports whether a time lies after the period.
func (q Query) isPast(at time.Time) bool { return !q.Until.IsZero() && !at.Before(q.Until) }

// matchesPath tries the path of the API and the one that "vault kv" takes. A deletion also matches what it deletes.
func (m *matcher) matchesPath(e *entry) bool {
	r := &e.Request
	mount, section, name := r.cutKVPath()
	switch {
	case r.matchesIn(m.paths, r.Path), r.matchesIn(m.paths, e.refusedPreflight()):
		return true
	case section != "":
		return r.matchesIn(m.paths, mount+name) || r.deletes() && r.matchesIn(m.paths, mount+"data/"+name)
	}
	removed := r.removedMount()
	return r.matchesIn(m.paths, removed) || r.matchesIn(m.parents, removed)
}

// matchesIn tries a path with and without the request's namespace. The empty path matches nothing.
func (r *request) matchesIn(pattern *regexp.Regexp, p string) bool {
	if p == "" {
		return false
	}
	return pattern.MatchString(clean(p)) || r.Namespace.Path != "" && pattern.MatchString(clean(r.Namespace.Path+p))
}

// cutKVPath returns no section unless the path may be one of KV version 2. An entry does not say the engine's version.
func (r *request) cutKVPath() (mount, section, name string) {
	mount = r.mount()
	if mount == "" { // The mount is gone, or the server is too old to name it.
		mount = r.Path[:strings.IndexByte(r.Path, '/')+1]
	} else if !r.isKV() {
		return "", "", ""
	}
	section, name, _ = strings.Cut(r.Path[len(mount):], "/")
	if !slices.Contains(kvSections, section) {
		return "", "", ""
	}
	return mount, section, name
}

// deletes also knows the deletions that reach the server as writes, because they have parameters.
func (r *request) deletes() bool {
	if !slices.Contains(writes, r.Operation) {
		return r.Operation == "delete"
	}
	if _, section, _ := r.cutKVPath(); section != "" {
		return section == "delete" || section == "destroy"
	}
	action := path.Base(r.Path)
	return !r.isKV() && (action == "destroy" || action == "batch-delete")
}

// mountTables maps the paths at which mounts and namespaces are removed to the paths at which they are used.
var mountTables = [...][2]string{{"sys/mounts/", ""}, {"sys/auth/", "auth/"}, {"sys/namespaces/", ""}}

// removedMount returns the engine, auth method or namespace that a request deletes with all its content, or "".
func (r *request) removedMount() string {
	if r.Operation != "delete" {
		return ""
	}
	for _, table := range mountTables {
		if name, isListed := strings.CutPrefix(r.Path, table[0]); isListed {
			return table[1] + name
		}
	}
	return ""
}

// refusedPreflight returns the path whose mount a client was not allowed to look up, or "". "vault kv" begins with that
// request, so it is the only trace of an attempt by somebody who has no right in the engine.
func (e *entry) refusedPreflight() string {
	secret, isPreflight := strings.CutPrefix(e.Request.Path, "sys/internal/ui/mounts/")
	if !isPreflight || e.result() != Denied {
		return ""
	}
	return secret
}
