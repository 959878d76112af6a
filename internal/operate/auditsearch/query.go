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

// Operations are the names that a query accepts. All but "write" are the server's.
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
	paths *regexp.Regexp // nil: all
}

func newMatcher(q Query) *matcher {
	m := &matcher{Query: q}
	if slices.Contains(q.Operations, "write") {
		m.Operations = slices.Concat(q.Operations, writes)
	}
	var patterns []string
	for _, p := range q.Paths {
		patterns = append(patterns, pathPattern(p))
	}
	if len(patterns) > 0 {
		// Case is ignored, because the servers ignore it in the names of users, policies and most roles.
		m.paths = regexp.MustCompile(`(?is)^(?:` + strings.Join(patterns, "|") + `)(?:/|$)`)
	}
	return m
}

func pathPattern(typed string) string {
	typed = strings.TrimPrefix(strings.ToValidUTF8(typed, "\ufffd"), "/v1/")
	segments := strings.Split(clean(typed), "/")
	for i, segment := range segments {
		segments[i] = strings.ReplaceAll(regexp.QuoteMeta(segment), `\*`, `.*`)
		if segment == "+" {
			segments[i] = `[^/]+`
		}
	}
	if pattern := strings.Join(segments, "/"); pattern != `\.` && pattern != "" {
		return pattern
	}
	return ".*"
}

func clean(p string) string { return strings.TrimPrefix(path.Clean(p), "/") }

func (m *matcher) matches(e *entry) bool {
	switch {
	case e.Time.Before(m.Since), m.isPast(e.Time):
		return false
	case len(m.Operations) > 0 && !slices.Contains(m.Operations, e.Request.Operation):
		return false
	case len(m.People) > 0 && !slices.ContainsFunc(m.People, e.isBy):
		return false
	}
	return m.paths == nil || m.matchesPath(e)
}

// isPast reports whether a time lies after the period.
func (q Query) isPast(at time.Time) bool { return !q.Until.IsZero() && !at.Before(q.Until) }

// matchesPath tries the path of the API and the one that "vault kv" takes, each with and without the namespace.
func (m *matcher) matchesPath(e *entry) bool {
	r := &e.Request
	for _, p := range [...]string{r.Path, r.kvPath(), e.refusedPreflight()} {
		if p == "" {
			continue
		}
		if m.paths.MatchString(clean(p)) {
			return true
		}
		if r.Namespace.Path != "" && m.paths.MatchString(clean(r.Namespace.Path+p)) {
			return true
		}
	}
	return false
}

// kvPath returns the path without a section of KV version 2, or "". An entry does not say the engine's version.
func (r *request) kvPath() string {
	mount := r.mount()
	if mount == "" { // The mount is gone, or the server is too old to name it.
		mount = r.Path[:strings.IndexByte(r.Path, '/')+1]
	} else if !r.isKV() {
		return ""
	}
	section, name, _ := strings.Cut(r.Path[len(mount):], "/")
	if !slices.Contains(kvSections, section) {
		return ""
	}
	return mount + name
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
