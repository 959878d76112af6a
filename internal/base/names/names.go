// Package names checks names that become part of a URL, and gives a node its name.
package names

import (
	"regexp"
	"sync"
)

const segment = `[A-Za-z0-9_]([A-Za-z0-9._-]*[A-Za-z0-9_])?`

// The expressions are compiled on first use, since most commands need none of them.
var (
	name = lazily("^" + segment + "$")
	path = lazily("^" + segment + "(/" + segment + ")*$")
	host = lazily(`^(?i:[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9])?)(\.(?i:[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9])?))*$`)
)

func lazily(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}

// IsName reports whether a text is one segment of a path: letters, digits and underscores, with dots and dashes inside.
func IsName(text string) bool { return len(text) <= 256 && name().MatchString(text) }

// IsPath reports whether a text consists of such names, separated by slashes.
func IsPath(text string) bool { return len(text) <= 256 && path().MatchString(text) }

// IsHost reports whether a text is a host name.
func IsHost(text string) bool { return host().MatchString(text) }
