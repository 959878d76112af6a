package secrets

import (
	"bytes"
	"maps"
	"slices"
	"strings"
)

// Rule finds one kind of secret near its keywords. Trying it everywhere would take a minute for an image.
type Rule struct {
	Kind     string
	Reason   string
	Rank     int
	Keywords []Keyword
	Applies  func(*File) bool
	// Find appends the secrets in a part of a chunk.
	Find func(c *Chunk, in Span, hits []Hit) []Hit

	is recogniser // of a shape, which decides at the keyword itself and needs no Find
}

// Of findings that overlap, the one of the lowest rank is reported.
const (
	Specific = iota
	byShape
	Generic
)

// Keyword is a word, in any letter case, with the number of bytes around it in which a secret may be.
type Keyword struct {
	Word          string
	Before, After int // at most MostBefore and MostAfter
}

// Span is a range of a chunk's data.
type Span struct{ From, To int }

// Hit is a secret in a chunk.
type Hit struct {
	Rule     *Rule
	From, To int
	Secret   []byte
	Public   bool // a publicly known key: neither it nor what overlaps with it is a finding
}

// Rules are rules with an automaton for their keywords.
type Rules struct {
	rules []Rule
	words *automaton
	marks [][]mark // of each word
}

type mark struct {
	Keyword
	rule int
}

// NewRules returns the shapes of this package together with further rules.
func NewRules(more ...Rule) *Rules {
	s := &Rules{rules: slices.Clone(more)}
	for _, one := range shapes {
		textOnly := slices.Contains(textKinds, one.kind)
		r := Rule{Kind: one.kind, Reason: one.what, Rank: byShape, is: one.is}
		r.Applies = func(f *File) bool { return f.Text || !textOnly }
		for word := range strings.Lines(one.marks) {
			r.Keywords = append(r.Keywords, Keyword{Word: strings.TrimSuffix(word, "\n")})
		}
		s.rules = append(s.rules, r)
	}
	byWord := map[string][]mark{}
	for i, r := range s.rules {
		for _, k := range r.Keywords {
			word := strings.ToLower(k.Word)
			byWord[word] = append(byWord[word], mark{k, i})
		}
	}
	words := slices.Sorted(maps.Keys(byWord))
	for _, word := range words {
		s.marks = append(s.marks, byWord[word])
	}
	s.words = newAutomaton(words)
	return s
}

// Match finds the secrets in a chunk.
func (s *Rules) Match(c *Chunk) []Hit {
	spans := map[int][]Span{}
	var hits []Hit
	s.words.find(c.Data[:len(c.Data)-c.tail], func(word, end int) {
		if end <= c.lead {
			return
		}
		for _, m := range s.marks[word] {
			r, start := &s.rules[m.rule], end-len(m.Word)
			if !r.Applies(c.File) {
				continue
			}
			if r.is != nil {
				if string(c.Data[start:end]) == m.Word && r.is(c.Data, start, end) {
					hits = append(hits, Hit{Rule: r, From: start, To: end, Secret: shapeOf(c.Data, start, end)})
				}
				continue
			}
			from, to := max(0, start-m.Before), min(len(c.Data), end+m.After)
			known := spans[m.rule]
			if n := len(known); n > 0 && from <= known[n-1].To {
				known[n-1].To = max(known[n-1].To, to)
				continue
			}
			spans[m.rule] = append(known, Span{from, to})
		}
	})
	for i, windows := range spans {
		first := len(hits)
		for _, w := range windows {
			hits = s.rules[i].Find(c, w, hits)
		}
		for j := first; j < len(hits); j++ {
			hits[j].Rule = &s.rules[i]
		}
	}
	return hits
}

// shapeOf returns the rest of the line from a keyword on, as input for the fingerprint of a shape, which does not have
// the exact end of the secret.
func shapeOf(b []byte, start, end int) []byte {
	to := min(len(b), end+256)
	if i := bytes.IndexAny(b[end:to], "\n\x00"); i >= 0 {
		to = end + i
	}
	return bytes.Clone(b[start:to])
}
