package secrets

import (
	"cmp"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
)

// Finding is a secret or another file that must not be in an image. It does not contain the secret itself.
type Finding struct {
	Path   string `json:"path"`             // in the image: "/root/.netrc"
	Kind   string `json:"kind"`             // "private-key", "shell-history": the id of a rule or of a place
	Line   int    `json:"line,omitempty"`   // from 1, in a text file; 0 for binary files, and if the file itself is the finding
	Offset int64  `json:"offset,omitempty"` // in bytes
	Reason string `json:"reason"`           // such as "Identified a Private Key"
	Fix    string `json:"fix"`              // remediation
	// Fingerprint distinguishes secrets of the same kind in a file. It is four bytes of a slow hash, so that it does
	// not reveal a password. It is "" if the file itself is the finding.
	Fingerprint string `json:"fingerprint,omitempty"`
}

// String returns a finding on one line.
func (f Finding) String() string {
	where := f.Path
	if f.Line > 0 {
		where += fmt.Sprintf(":%d", f.Line)
	} else if f.Fingerprint != "" {
		where += fmt.Sprintf(" at byte %d", f.Offset)
	}
	id := f.Kind
	if f.Fingerprint != "" {
		id += " " + f.Fingerprint
	}
	return fmt.Sprintf("%s: %s (%s)", where, f.Reason, id)
}

// Candidate is a finding that may overlap with others.
type Candidate struct {
	Finding
	to     int64 // end offset in the file; 0 for the file itself
	rank   int   // of the rule
	public bool
}

// Candidate describes a hit in a chunk.
func (c *Chunk) Candidate(h Hit) Candidate {
	f := Finding{Path: c.File.Path, Offset: c.At + int64(h.From)}
	if h.Public {
		return Candidate{Finding: f, to: c.At + int64(h.To), public: true}
	}
	f.Kind, f.Reason, f.Fix = h.Rule.Kind, h.Rule.Reason, fixOf(h.Rule.Kind)
	f.Fingerprint = fingerprint(f.Path, f.Kind, h.Secret)
	if c.File.Text {
		f.Line = c.lineAt(h.From)
	}
	return Candidate{Finding: f, to: c.At + int64(h.To), rank: h.Rule.Rank}
}

// Findings returns each secret once, under the most specific rule that has found it, sorted by path and offset.
func Findings(all []Candidate) []Finding { return inOrder(best(all)) }

// best removes overlapping findings and keeps that of the most specific rule.
func best(all []Candidate) []Finding {
	slices.SortFunc(all, func(a, b Candidate) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.rank, b.rank), cmp.Compare(a.Offset, b.Offset), cmp.Compare(b.to, a.to), cmp.Compare(a.Kind, b.Kind))
	})
	var kept []Finding
	var of []Candidate // the file, those that are kept
	for _, c := range all {
		if len(of) > 0 && of[0].Path != c.Path {
			of = of[:0]
		}
		if !slices.ContainsFunc(of, func(k Candidate) bool { return c.Offset < k.to && k.Offset < c.to }) {
			of = append(of, c)
			if !c.public {
				kept = append(kept, c.Finding)
			}
		}
	}
	return kept
}

// fingerprint includes kind and path, so that the same secret has another fingerprint elsewhere.
func fingerprint(path, kind string, secret []byte) string {
	key, err := pbkdf2.Key(sha256.New, string(secret), []byte(kind+"\x00"+path), 1<<15, 4)
	if err != nil {
		panic(err) // only for invalid parameters
	}
	return hex.EncodeToString(key)
}

// inOrder sorts findings and removes repetitions of a secret in a file.
func inOrder(findings []Finding) []Finding {
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Fingerprint, b.Fingerprint), cmp.Compare(a.Offset, b.Offset))
	})
	findings = slices.CompactFunc(findings, func(a, b Finding) bool {
		return a.Path == b.Path && a.Kind == b.Kind && a.Fingerprint == b.Fingerprint
	})
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Offset, b.Offset), cmp.Compare(a.Kind, b.Kind))
	})
	return findings
}

// fixOf returns the remediation for a secret in a file.
func fixOf(kind string) string {
	if kind == "private-key" || kind == "age-secret-key" {
		return "remove it, replace the key since it was on a disk, and provide keys to machines at boot"
	}
	return "remove it, revoke the secret since it was on a disk, and provide secrets to machines at boot"
}
