package backends

import (
	"net/url"
	"regexp"
	"strings"
	"sync"
)

// argument is a word NAME=VALUE of a connection string or of auto_join.
type argument struct{ name, text string }

var keyword = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)(\w+)\s*=\s*(?:'((?:\\.|[^'\\])*)'?|"((?:\\.|[^"\\])*)"?|((?:\\.|[^\s\\])*))`)
})

// argumentsOf reads words NAME=VALUE, or a URL of PostgreSQL, whose hosts become the argument "host". Of arguments with
// the same name, the last one counts.
func argumentsOf(text string) []argument {
	var out []argument
	scheme, rest, _ := strings.Cut(text, "://")
	if scheme != "postgres" && scheme != "postgresql" {
		for _, m := range keyword().FindAllStringSubmatch(text, -1) {
			out = append(out, argument{m[1], m[2] + m[3] + m[4]})
		}
		return out
	}
	// net/url refuses lists of IPv6 hosts, and passwords that a recording has redacted.
	rest, query, _ := strings.Cut(rest, "?")
	hosts, _, _ := strings.Cut(rest[strings.LastIndexByte(rest, '@')+1:], "/")
	if hosts, err := url.PathUnescape(hosts); err == nil && hosts != "" {
		out = append(out, argument{"host", hosts})
	}
	seen := map[string]bool{} // in a query the first one counts
	for pair := range strings.SplitSeq(query, "&") {
		name, escaped, _ := strings.Cut(pair, "=")
		if text, err := url.QueryUnescape(escaped); err == nil && name != "" && !seen[name] {
			out, seen[name] = append(out, argument{name, text}), true
		}
	}
	return out
}

// withoutCredentials keeps of a connection string only the arguments that checks read.
func withoutCredentials(text string) string {
	if text == "" {
		return ""
	}
	out := "application_name=''" // so that a string without such arguments still counts as set
	for _, a := range argumentsOf(text) {
		if is := arguments[a.name]; is == keyFile || is == trustedFile || hasWord("host sslmode service", a.name) {
			out += " " + a.name + "='" + strings.NewReplacer(`'`, "", `\`, "").Replace(a.text) + "'"
		}
	}
	return out
}
