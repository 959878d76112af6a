// Package expiry describes what has an end date, and decides when that date needs attention.
//
// Each unit of a node makes the entries for what only it can read. The agent joins them into one list, from which both
// the metric and the operation status are made.
package expiry

import (
	"cmp"
	"slices"
	"time"
)

// Kind is the sort of thing that expires.
type Kind string

// The kinds.
const (
	Certificate Kind = "certificate"
	CA          Kind = "ca"
	Token       Kind = "token"
	Secret      Kind = "secret"
	Key         Kind = "key"
	License     Kind = "license"
	Waiver      Kind = "waiver"
	Software    Kind = "software"
	// Other stands for a part of the list that is missing.
	Other Kind = "other"
)

// State says whether an entry needs attention.
type State string

// The states.
const (
	Expired  State = "expired"
	Critical State = "critical"
	Warning  State = "warning"
	Unknown  State = "unknown"
	OK       State = "ok"
	// Spare means that nothing is known to depend on the date.
	Spare State = "spare"
)

var byUrgency = []State{Expired, Critical, Warning, Unknown, OK, Spare}

// Due reports whether somebody has to act.
func (s State) Due() bool { return s == Expired || s == Critical || s == Warning }

// Entry is one thing with an end date. It contains no secret.
type Entry struct {
	Kind Kind `json:"kind"`
	// Name is unique on a node, and stays the same when the thing is replaced. It is the key of node.hcl if there is one.
	Name    string `json:"name"`
	Subject string `json:"subject,omitempty"` // of a certificate
	State   State  `json:"state,omitempty"`   // set by [Judge]

	// Expires is zero if the date is unknown, or if the thing never expires.
	Expires    time.Time `json:"expires,omitzero"`
	WarningAt  time.Time `json:"warning_at,omitzero"`
	CriticalAt time.Time `json:"critical_at,omitzero"`
	Checked    time.Time `json:"checked,omitzero"`  // when a token's server was asked
	Unknown    string    `json:"unknown,omitempty"` // why the date is not known
	// Expected means that a healthy node lacks the date too, for a while or for good.
	Expected bool `json:"unknown_expected,omitempty"`
	// LimitedUses marks a token that each lookup brings closer to its end.
	LimitedUses bool `json:"limited_uses,omitempty"`

	Renews bool `json:"renews_itself"`
	Spare  bool `json:"spare,omitempty"`
	// ReadAtStart means that the server uses a replacement only after a restart.
	ReadAtStart bool   `json:"read_at_start,omitempty"`
	Note        string `json:"note,omitempty"`
	Remedy      string `json:"remedy"`
}

// FallbackNote is the note of the node's certificate while that is its fallback.
const FallbackNote = "the node uses its fallback certificate"

// Day is the unit of the periods of notice.
const Day = 24 * time.Hour

// Until returns the entry with an end date for which a person has to act. The start of its life may be zero.
//
// A short life shortens the notice. Whatever replaces such a thing usually does so when a third of its life is left.
func (e Entry) Until(start, end time.Time) Entry {
	warning := 30 * Day
	critical := 7 * Day
	if e.Kind == CA { // Its successor has to reach every client.
		warning = 90 * Day
		critical = 14 * Day
	}
	end = storable(end)
	life := max(end.Sub(start), 0)
	e.Unknown = ""
	e.Expected = false
	e.Expires = end
	e.WarningAt = e.Expires.Add(-min(warning, life/4))
	e.CriticalAt = e.Expires.Add(-min(critical, life/12))
	return e
}

// storable keeps another program's date within the years that JSON can state.
func storable(t time.Time) time.Time {
	const endOfYear9999 = 253402300799
	return time.Unix(min(max(t.Unix(), 0), endOfYear9999), 0).UTC()
}

// maxText bounds what another program has written.
const maxText = 200

func shorten(text string) string {
	if letters := []rune(text); len(letters) > maxText {
		return string(letters[:maxText]) + "…"
	}
	return text
}

// ExpiryUnknown returns the entry with the fault that leaves it without a date.
func (e Entry) ExpiryUnknown(reason string) Entry {
	e.Unknown = shorten(reason)
	return e
}

// NoExpiry is [Entry.Undetermined] for a reason that is no fault.
func (e Entry) NoExpiry(reason string) Entry {
	e.Expected = true
	return e.ExpiryUnknown(reason)
}

// StateAt returns the entry's state at a time.
func (e Entry) StateAt(now time.Time) State {
	reached := func(t time.Time) bool { return !t.IsZero() && !now.Before(t) }
	switch {
	case e.Unknown != "":
		return Unknown
	case e.Spare:
		return Spare
	case !reached(e.WarningAt): // A token may have been renewed since its date was read.
		return OK
	case reached(e.Expires):
		return Expired
	case reached(e.CriticalAt):
		return Critical
	}
	return Warning
}

// Evaluate returns a copy of the entries with their states, the most urgent first.
func Evaluate(entries []Entry, now time.Time) []Entry {
	judged := slices.Clone(entries)
	for i, e := range judged {
		judged[i].State = e.StateAt(now)
	}
	slices.SortStableFunc(judged, compare)
	return judged
}

func compare(a, b Entry) int {
	urgency := slices.Index(byUrgency, a.State) - slices.Index(byUrgency, b.State)
	date := a.Expires.Compare(b.Expires)
	if a.Expires.IsZero() || b.Expires.IsZero() {
		date = -date // What never expires comes last.
	}
	return cmp.Or(urgency, date, cmp.Compare(a.Name, b.Name))
}
