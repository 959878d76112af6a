package hclfile

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// ParseBool reads the spellings of Vault's configuration (true, "true", 1), and yes, no, on and off.
func ParseBool(text string) (value, ok bool) {
	switch strings.ToLower(text) {
	case "true", "1", "yes", "on":
		return true, true
	case "false", "0", "no", "off":
		return false, true
	}
	return false, false
}

func boolean(key, text string) (string, error) {
	value, ok := ParseBool(text)
	if !ok {
		return "", hints.With(fmt.Errorf("%s must be true or false", key), "for example "+key+" = true")
	}
	return strconv.FormatBool(value), nil
}

func numberBetween(lowest, highest string) Format {
	low, high := bound(strconv.Atoi(lowest)), bound(strconv.Atoi(highest))
	return func(key, text string) (string, error) {
		n, err := strconv.Atoi(text)
		if err != nil || n < low || n > high {
			return "", hints.With(fmt.Errorf("%s: %q is not a number from %d to %d", key, text, low, high),
				"write a whole number in this range")
		}
		return strconv.Itoa(n), nil
	}
}

// durationBetween returns nanoseconds, which gohcl stores in a time.Duration.
//
// A number without a unit is refused, although Vault would read it as seconds: somebody who means hours would have
// backups deleted 3,600 times too early.
func durationBetween(lowest, highest string) Format {
	low, high := bound(parseDuration(lowest)), bound(parseDuration(highest))
	const units = `the units are s, m, h, d (days) and w (weeks), for example "90m", "12h" or "30d"`
	return func(key, text string) (string, error) {
		d, err := parseDuration(text)
		switch _, notNumber := strconv.ParseFloat(text, 64); {
		case notNumber == nil:
			return "", hints.With(fmt.Errorf("%s: %q has no unit", key, text), "add one, and quotes; "+units)
		case err != nil:
			return "", hints.With(fmt.Errorf("%s: %q is not a duration", key, text), units)
		case d < low || d > high:
			return "", hints.With(fmt.Errorf("%s: %q is not a duration from %s to %s", key, text, lowest, highest), units)
		}
		return strconv.FormatInt(int64(d), 10), nil
	}
}

// DefaultDuration returns the tag default of a struct's field. It panics if that is no duration.
func DefaultDuration[T any](field string) time.Duration {
	f, _ := reflect.TypeFor[T]().FieldByName(field)
	return bound(parseDuration(f.Tag.Get("default")))
}

// durationPart is an amount with its unit. M is missing because it could mean months.
var durationPart = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?) ?(ms|[smhdwSHDW]) ?`)
})

// parseDuration reads Go's durations, and also weeks, days, and spaces between the parts: "1d 12h".
func parseDuration(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	var hours strings.Builder
	for text != "" {
		found := durationPart().FindStringSubmatch(text)
		if found == nil {
			return 0, errors.New("invalid duration")
		}
		amount, unit := found[1], strings.ToLower(found[2])
		if factor := map[string]float64{"d": 24, "w": 7 * 24}[unit]; factor != 0 {
			n, _ := strconv.ParseFloat(amount, 64)
			amount, unit = strconv.FormatFloat(n*factor, 'f', 6, 64), "h"
		}
		hours.WriteString(amount + unit)
		text = text[len(found[0]):]
	}
	return time.ParseDuration(hours.String())
}

// bound returns the value of the tag min, max or default.
func bound[T any](value T, err error) T {
	if err != nil {
		panic("a number or a duration needs the tags min and max: " + err.Error())
	}
	return value
}
