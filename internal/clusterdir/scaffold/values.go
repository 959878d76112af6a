package scaffold

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// readValue returns the value of a flag, or of the file that it names.
func readValue(q clusterdir.Question, argument string) (string, error) {
	if q.Secret {
		return readSecret(q, expandHome(argument))
	}
	value := clean(q, argument)
	err := check(q, value)
	if err != nil && splitList(q, argument) != nil {
		return "", hints.With(errors.New("these are several values"), "give them one at a time, each with a flag of its own")
	}
	return value, err
}

func readSecret(q clusterdir.Question, path string) (string, error) {
	content, err := keyfile.Read(path)
	if failure, ok := errors.AsType[*fs.PathError](err); ok { // Somebody may have written the secret in place of the path.
		return "", fmt.Errorf("cannot read the file: %w", failure.Err)
	}
	if err != nil {
		return "", err
	}
	line, err := text.Line(content)
	if err != nil || bytes.ContainsAny(line, "\r\n") {
		return "", fmt.Errorf("%s must contain the secret as its only line", path)
	}
	return string(line), check(q, string(line))
}

// clean also removes the invisible characters that surround text from a web page or a spreadsheet.
func clean(q clusterdir.Question, value string) string {
	value = expandHome(text.Trim(value))
	if q.Clean == nil {
		return value
	}
	return q.Clean(value)
}

func check(q clusterdir.Question, value string) error {
	switch {
	case value == "":
		return errors.New("the value is empty")
	case q.Check == nil:
		return nil
	}
	return q.Check(value)
}

// splitList returns the values of a list on one line, or nil unless there are several and all are valid.
func splitList(q clusterdir.Question, line string) []string {
	values := strings.FieldsFunc(line, func(r rune) bool { return r == ',' || r == ';' })
	// A plain word shows that the line is no list, as in "server ntp.example.net iburst".
	isWord := func(field string) bool { return !strings.ContainsAny(field, ".:=") }
	if len(values) == 1 && !slices.ContainsFunc(strings.Fields(line), isWord) {
		values = strings.Fields(line)
	}
	if !q.Repeated || len(values) < 2 {
		return nil
	}
	for i := range values {
		values[i] = clean(q, values[i])
		if check(q, values[i]) != nil {
			return nil
		}
	}
	return values
}

// fits compares each value with the earlier answers, and with the values before it.
func fits(q clusterdir.Question, earlier clusterdir.Settings, values []string) error {
	if q.Fits == nil {
		return nil
	}
	earlier.Answers = maps.Clone(earlier.Answers)
	for i, value := range values {
		earlier.Answers[q.Flag] = slices.Clone(values[:i])
		if err := q.Fits(earlier, value); err != nil {
			return err
		}
	}
	return nil
}

// expandHome handles ~/FILE and NAME=~/FILE, which a terminal and some shells leave as they are.
func expandHome(value string) string {
	before, rest, found := strings.Cut(value, "~/")
	beginsPath := before == "" || strings.HasSuffix(before, "=")
	home, err := os.UserHomeDir()
	if !found || !beginsPath || err != nil {
		return value
	}
	return before + filepath.Join(home, rest)
}
