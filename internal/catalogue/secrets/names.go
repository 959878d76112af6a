package secrets

import (
	"bytes"
	"slices"
	"strings"
)

// secretNames are how names end whose values are secrets. Compared in lower case without what separates words.
var secretNames = []string{
	"password", "passwd", "passphrase", "secret", "secretkey", "secretaccesskey", "token", "apikey", "accesskey", "privatekey", "unsealkey", "credentials",
}

// mostNames limits the names listed for one file.
const mostNames = 8

// namesIn lists names of secrets that have a value: DB_PASSWORD=…, password: …, "token": "…".
// A value that is among the hits has been found already.
func namesIn(c *Chunk, hits []Hit, known map[string]bool) {
	b := c.Data
	for from := c.lead; len(known) < mostNames; {
		at := bytes.IndexAny(b[from:len(b)-c.tail], "=:")
		if at < 0 {
			return
		}
		at += from
		from = at + 1
		end := at
		for end > 0 && strings.IndexByte(" \t\"'", b[end-1]) >= 0 && at-end < 8 {
			end--
		}
		start := end
		for start > 0 && end-start < 64 && (isBase64URL(b[start-1]) || b[start-1] == '.') {
			start--
		}
		if !namesSecret(b[start:end]) {
			continue
		}
		value := valueAt(b, from)
		found := func(h Hit) bool { return h.To > start && h.From <= from+len(value) }
		if isValue(value) && !slices.ContainsFunc(hits, found) {
			known[string(b[start:end])] = true
		}
	}
}

var withoutSeparators = strings.NewReplacer("_", "", "-", "", ".", "")

func namesSecret(name []byte) bool {
	if len(name) < 5 {
		return false
	}
	plain := withoutSeparators.Replace(strings.ToLower(string(name)))
	return slices.ContainsFunc(secretNames, func(n string) bool { return strings.HasSuffix(plain, n) })
}

// valueAt is the value of an assignment, without quotes.
func valueAt(b []byte, from int) []byte {
	from += run(b, from, 8, func(c byte) bool { return c == ' ' || c == '\t' })
	if from < len(b) && (b[from] == '"' || b[from] == '\'') {
		quote := b[from]
		from++
		return b[from : from+run(b, from, longestShape, func(c byte) bool { return c != quote && c != '\n' })]
	}
	return b[from : from+run(b, from, longestShape, func(c byte) bool { return c > ' ' && strings.IndexByte(`,;"'#`, c) < 0 })]
}
