package leaks

import (
	"bytes"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// matchIn appends the matches of a Gitleaks rule in a window.
func (r *rule) matchIn(c *secrets.Chunk, w secrets.Span, hits []secrets.Hit) []secrets.Hit {
	p := r.pattern
	if p.Path != nil && !p.Path.MatchString(c.File.Path) {
		return hits
	}
	window := c.Data[w.From:w.To]
	for _, groups := range p.Regex.FindAllSubmatchIndex(window, -1) {
		from, to := groups[0], groups[1]
		// A match at the edge of the window may be a part of a longer one.
		if from == 0 && (w.From > 0 || !c.First()) || r.bounded && to == len(window) && (w.To < len(c.Data) || !c.Last()) {
			continue
		}
		match := strings.Trim(string(window[from:to]), "\n")
		a, b := secretIn(p, groups)
		secret := strings.Trim(string(window[a:b]), "\n")
		if secret == "" || p.Entropy != 0 && entropy(secret) <= p.Entropy {
			continue
		}
		line := lineAround(window, from, to)
		allowed := false
		for _, list := range r.always {
			allowed = allowed || allows(list, c.File.Path, secret, match, line)
		}
		for _, list := range p.Allowlists {
			allowed = allowed || allows(list, c.File.Path, secret, match, line)
		}
		if !allowed {
			hits = append(hits, secrets.Hit{
				From: w.From + from, To: w.From + to, Secret: []byte(secret), Public: isPublic([]byte(secret)),
			})
		}
	}
	return hits
}

// lineAround returns the lines with a match.
func lineAround(b []byte, from, to int) string {
	if i := bytes.LastIndexByte(b[:from], '\n'); i >= 0 {
		from = i + 1
	} else {
		from = 0
	}
	if i := bytes.IndexByte(b[to:], '\n'); i >= 0 {
		return string(b[from : to+i])
	}
	return string(b[from:])
}
