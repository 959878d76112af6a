package auditsearch

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

const day = 24 * time.Hour

// anyDate stands for "today" and "yesterday" until the zone is known.
const anyDate = "2000-01-01"

// ParseTime returns the period that a text names. For a date, "today" and "yesterday" that is a day, and otherwise begin
// and end are the same. A duration counts back from now. A text without a zone is in UTC, and "today" is the date in that zone.
func ParseTime(text string, now time.Time) (begin, end time.Time, err error) {
	words := strings.Fields(strings.ToUpper(text))
	var namedDay time.Time // a moment of that day
	for i, word := range words {
		switch word {
		case "TODAY":
			namedDay = now
			words[i] = anyDate
		case "YESTERDAY":
			namedDay = now.Add(-day)
			words[i] = anyDate
		case "UTC":
			words[i] = "Z"
		case "NOW":
			words[i] = "0S"
		case "AGO":
			words[i] = ""
		}
	}
	compact := dateAndClock().ReplaceAllString(strings.Join(words, " "), "${1}T${2}")
	compact = strings.ReplaceAll(compact, " ", "")
	if at, length, isDate := parseDate(compact); isDate {
		if !namedDay.IsZero() {
			at = onDayOf(namedDay, at)
		}
		return at.UTC(), at.UTC().Add(length), nil
	}
	mayMeanMonths := strings.Contains(text, "M")
	if back, ok := parseDuration(strings.ToLower(strings.TrimPrefix(compact, "-"))); ok && !mayMeanMonths {
		at := now.UTC().Add(-back)
		return at, at, nil
	}
	return begin, end, fmt.Errorf("%q is not a time such as yesterday, 2026-03-01, 2026-03-01T14:30+01:00, 90m or 7d", text)
}

// parseDate returns a time in the zone that the text names, and the length of a day if the text has no clock.
func parseDate(text string) (at time.Time, length time.Duration, isDate bool) {
	for _, zone := range []string{"", "Z07:00", "Z0700", "Z07"} {
		// Parse would prefer this computer's zone if it has the same offset on that date.
		if at, err := time.ParseInLocation(time.DateOnly+zone, text, time.UTC); err == nil {
			return at, day, true
		}
		for _, clock := range []string{"T15:04:05", "T15:04"} {
			if at, err := time.ParseInLocation(time.DateOnly+clock+zone, text, time.UTC); err == nil {
				return at, 0, true
			}
		}
	}
	return time.Time{}, 0, false
}

// onDayOf moves a time of the day to the date that its zone has at a moment.
func onDayOf(moment, clock time.Time) time.Time {
	year, month, date := moment.In(clock.Location()).Date()
	return time.Date(year, month, date, clock.Hour(), clock.Minute(), clock.Second(), clock.Nanosecond(), clock.Location())
}

var (
	dateAndClock = lazy.Regexp(`^(\d{4}-\d\d-\d\d) (\d)`)
	daysForm     = lazy.Regexp(`^(\d{1,4})([dw])(.*)$`)
)

// parseDuration also accepts days or weeks, as in "1d12h".
func parseDuration(text string) (time.Duration, bool) {
	var days time.Duration
	if parts := daysForm().FindStringSubmatch(text); parts != nil {
		n, _ := strconv.Atoi(parts[1]) // The pattern admits only digits.
		days = time.Duration(n) * day
		if parts[2] == "w" {
			days *= 7
		}
		text = "0s" + parts[3]
	}
	rest, err := time.ParseDuration(text)
	return days + rest, err == nil && rest >= 0 && days+rest >= 0
}
