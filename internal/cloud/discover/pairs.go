package discover

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// parsePairs parses "key=value key=value …" like hashicorp/go-discover (config.go): text with a space, a quote, a
// backslash or an equals sign must be a Go string in double quotes. The library itself links every cloud's SDK. Errors
// never quote a value, which may be a secret.
func parsePairs(text string) (map[string]string, error) {
	// The library splits at spaces only, and trims other whitespace inconsistently.
	if strings.ContainsFunc(text, func(r rune) bool { return r != ' ' && (unicode.IsSpace(r) || unicode.IsControl(r)) }) {
		return nil, errors.New("tabs, line breaks and control characters are not allowed")
	}
	pairs := map[string]string{}
	for rest := strings.TrimSpace(text); rest != ""; {
		key, after, err := cutWord(rest)
		if err != nil {
			return nil, fmt.Errorf("invalid key: %w", err)
		}
		if _, twice := pairs[key]; twice {
			return nil, fmt.Errorf("duplicate key %s", key)
		}
		after, found := strings.CutPrefix(strings.TrimLeft(after, " "), "=")
		if !found {
			return nil, fmt.Errorf("missing = after %s", key)
		}
		if pairs[key], rest, err = cutWord(after); err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
	}
	return pairs, nil
}

// cutWord splits a key or a value off the front.
func cutWord(text string) (word, rest string, err error) {
	text = strings.TrimLeft(text, " ")
	switch {
	case text == "":
		return "", "", errors.New("missing value")
	case text[0] == '=':
		return "", "", errors.New("unexpected =; put a value that contains one in double quotes")
	case text[0] != '"':
		end := strings.IndexAny(text, "= ")
		if end < 0 {
			end = len(text)
		}
		return text[:end], text[end:], nil
	}
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			word, err := strconv.Unquote(text[:i+1])
			if err != nil {
				return "", "", errors.New("invalid escape in a quoted string")
			}
			return word, text[i+1:], nil
		}
	}
	return "", "", errors.New("missing closing quote")
}
