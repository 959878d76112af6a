package names

import (
	"slices"
	"strings"
)

// Overlap reports whether some DNS name matches both patterns. As in the roles of the cert auth method, a * stands for
// any text, including dots. Several of them in one pattern count as one that reaches from the first to the last.
func Overlap(a, b string) bool {
	a = strings.ToLower(a)
	b = strings.ToLower(b)
	if !strings.Contains(a, "*") {
		a, b = b, a
	}
	if !strings.Contains(a, "*") {
		return a == b
	}
	start, end := aroundStars(a)
	if !strings.Contains(b, "*") {
		rest, starts := strings.CutPrefix(b, start)
		return starts && strings.HasSuffix(rest, end)
	}
	otherStart, otherEnd := aroundStars(b)
	startsAgree := strings.HasPrefix(start, otherStart) || strings.HasPrefix(otherStart, start)
	endsAgree := strings.HasSuffix(end, otherEnd) || strings.HasSuffix(otherEnd, end)
	return startsAgree && endsAgree
}

func aroundStars(pattern string) (start, end string) {
	return pattern[:strings.Index(pattern, "*")], pattern[strings.LastIndex(pattern, "*")+1:]
}

// InDomains reports whether a name or a pattern matches one of the domains, or a name below one. A domain with a *
// includes only what it matches.
func InDomains(pattern string, domains []string) bool {
	return slices.ContainsFunc(domains, func(domain string) bool {
		isBelow := !strings.Contains(domain, "*") && Overlap(pattern, "*."+domain)
		return isBelow || Overlap(pattern, domain)
	})
}
