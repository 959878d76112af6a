package scalinggroup

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// These functions are for a [Reader].

// Is reports whether a whole value matches a pattern.
func Is(pattern, value string) bool {
	return regexp.MustCompile(`^(?:` + pattern + `)$`).MatchString(value)
}

// Find returns the group of the first pattern that matches a whole value, or "".
func Find(value string, patterns ...string) string {
	for _, pattern := range patterns {
		if match := regexp.MustCompile(`^(?:` + pattern + `)$`).FindStringSubmatch(value); match != nil {
			return match[1]
		}
	}
	return ""
}

// ParsePath reads the pairs KIND/NAME of a resource's path or URL, from the first of some kinds on. The kinds in the result
// are in lower case. It is empty if the value is no such path.
func ParsePath(value string, firstKinds ...string) map[string]string {
	value, _, _ = strings.Cut(value, "?")
	segments := strings.Split(strings.TrimSuffix(value, "/"), "/")
	start := slices.IndexFunc(segments, func(s string) bool { return slices.Contains(firstKinds, strings.ToLower(s)) })
	names := map[string]string{}
	for i := start; start >= 0 && i+1 < len(segments); i += 2 {
		names[strings.ToLower(segments[i])] = segments[i+1]
	}
	return names
}

// SameAs refuses a resource that lies in another region or account than an earlier answer names. Either may be unknown.
func SameAs(flag, answer, kind, found string) error {
	if answer == "" || found == "" || strings.EqualFold(answer, found) {
		return nil
	}
	return hints.With(fmt.Errorf("it is in the %s %s, but the cluster is in %s", kind, found, answer), "name another one, or correct --"+flag)
}
