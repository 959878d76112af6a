package control

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"time"
)

// Waiver is a decision to accept a failing control until Expires.
type Waiver struct {
	Control string    `json:"control"` // id
	Reason  string    `json:"reason"`
	Owner   string    `json:"owner"`   // who is responsible
	Expires time.Time `json:"expires"` // UTC
}

// Covers reports whether the waiver is valid at a time.
func (w Waiver) Covers(t time.Time) bool { return t.Before(w.Expires) }

// Lapsed returns a function that reports whether a waiver has expired at a time.
func Lapsed(now time.Time) func(Waiver) bool {
	return func(w Waiver) bool { return !w.Covers(now) }
}

// expiry matches a date, or a time in UTC. Its groups are the date and the time in whole seconds.
var expiry = regexp.MustCompile(`^([0-9]{4}-[0-9]{2}-[0-9]{2})(?:(T[0-9]{2}:[0-9]{2}:[0-9]{2})(?:\.[0-9]+)?(?:Z|\+00:00))?$`)

// never matches what people write for a date that does not come.
var never = regexp.MustCompile(`^(?i:never|9999-99-99|9999-12-31([T ][0-9:.]+ ?(Z|UTC|[+-][0-9:]+)?)?)$`)

var lastSecond = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)

// ParseExpiry parses the expiry of a waiver: a time in UTC (2027-01-31T12:00:00Z) or a date (2027-01-31), which includes the whole day in UTC. It
// rejects other formats and time zones, so that the meaning is never ambiguous.
//
// The word "never" is the last second of the year 9999. So is any time on that day, whose zone does not matter.
func ParseExpiry(s string) (time.Time, error) {
	if never.MatchString(s) {
		return lastSecond, nil
	}
	if m := expiry.FindStringSubmatch(s); m != nil {
		if t, err := time.Parse(time.RFC3339, m[1]+cmp.Or(m[2], "T00:00:00")+"Z"); err == nil {
			if m[2] == "" {
				t = t.AddDate(0, 0, 1)
			}
			return Storable(t), nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is neither a time in UTC (2027-01-31T12:00:00Z) nor a date (2027-01-31), nor the word never", s)
}

// Storable returns an expiry in UTC, and at the latest the last second that RFC 3339 can state. People write 9999-12-31 for "never", and that day
// ends in a year of five digits.
func Storable(t time.Time) time.Time {
	if t = t.UTC(); t.Year() > 9999 {
		return lastSecond
	}
	return t
}

// Valid checks that all fields are set.
func (w Waiver) Valid() error {
	switch {
	case !ValidID(w.Control):
		return fmt.Errorf("control %q is not a control ID", w.Control)
	case w.Reason == "":
		return errors.New("reason is missing")
	case w.Owner == "":
		return errors.New("owner is missing")
	case w.Expires.IsZero():
		return errors.New("expires is missing (such as 2027-01-31)")
	}
	return nil
}
