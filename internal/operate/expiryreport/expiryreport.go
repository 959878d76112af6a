// Package expiryreport joins what expires on several nodes and on a workstation, and describes it for people.
package expiryreport

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/node/expiry"
)

// List contains each thing once, with the places that have it.
type List struct {
	Entries []expiry.Shared
	Asked   int // the number of nodes
	Now     time.Time
}

// Add adds the judged entries of a node, or of another place.
func (l *List) Add(place string, judged []expiry.Entry) {
	l.Entries = expiry.Merge(l.Entries, place, judged)
}

// Due returns the entries that need attention.
func (l List) Due() []expiry.Shared {
	return slices.DeleteFunc(slices.Clone(l.Entries), func(e expiry.Shared) bool { return !e.State.Due() })
}

// Where names the places of an entry.
func (l List) Where(e expiry.Shared) string {
	if l.Asked > 1 && len(e.Nodes) == l.Asked {
		return fmt.Sprintf("all %d nodes", l.Asked)
	}
	return strings.Join(e.Nodes, ", ")
}

// Sentence describes an entry that needs attention.
func (l List) Sentence(e expiry.Shared) string {
	what := e.Name
	if e.Subject != "" {
		what += " (" + e.Subject + ")"
	}
	what += " on " + l.Where(e)
	date := e.Expires.UTC().Format(time.RFC3339)
	if e.State == expiry.Expired {
		return fmt.Sprintf("%s expired at %s", what, date)
	}
	if e.Renews {
		what += " is overdue for its renewal, and"
	}
	return fmt.Sprintf("%s expires in %s, at %s", what, Roughly(e.Expires.Sub(l.Now)), date)
}

// Roughly returns a duration in days, hours or minutes.
func Roughly(d time.Duration) string {
	switch {
	case d >= 2*expiry.Day:
		return fmt.Sprintf("%d days", d/expiry.Day)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d/time.Hour)
	}
	return fmt.Sprintf("%d min", d/time.Minute)
}
