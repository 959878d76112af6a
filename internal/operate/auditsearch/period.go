package auditsearch

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

const day = 24 * time.Hour

// ParseTime returns the period that a text names. For a date, "today" and "yesterday" that is a day, and otherwise begin
// and end are the same. A duration counts back from now. A text without a zone is in UTC.
func ParseTime(text string, now time.Time) (begin, end time.Time, err error) {
	words := strings.Fields(strings.ToUpper(text))
	today := now.UTC().Truncate(day)
	for i, word := range words {
		switch word {
		case "TODAY":
			words[i] = today.Format(time.DateOnly)
		case "YESTERDAY":
			words[i] = today.Add(-day).Format(time.DateOnly)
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
	for _, zone := range []string{"", "Z07:00", "Z0700", "Z07"} {
		if at, err := time.Parse(time.DateOnly+zone, compact); err == nil {
			return at.UTC(), at.UTC().Add(day), nil
		}
		for _, clock := range []string{"T15:04:05", "T15:04"} {
			if at, err := time.Parse(time.DateOnly+clock+zone, compact); err == nil {
				return at.UTC(), at.UTC(), nil
			}
		}
	}
	mayMeanMonths := strings.Contains(text, "M")
	if back, ok := parseDuration(strings.ToLower(strings.TrimPrefix(compact, "-"))); ok && !mayMeanMonths {
		at := now.UTC().Add(-back)
		return at, at, nil
	}
	return begin, end, fmt.Errorf("%q is not a time such as yesterday, 2026-03-01, 2026-03-01T14:30+01:00, 90m or 7d", text)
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
