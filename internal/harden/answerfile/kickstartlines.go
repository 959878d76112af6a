package answerfile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// kickstartLine is a command of a kickstart, or a section with its text.
type kickstartLine struct {
	line  int
	words []string
	body  string // of a section
}

// kickstartSections are all sections of Anaconda. Other lines that begin with % are text inside one.
var kickstartSections = strings.Fields("%packages %pre %pre-install %post %onerror %traceback %certificate %addon %anaconda")

// lineBreak matches characters that end a line for Anaconda and not for an editor: what follows them in a comment is a command.
var lineBreak = regexp.MustCompile("[\r\v\f\x1c\x1d\x1e\u0085\u2028\u2029]")

// kickstartLines reads the format as pykickstart does.
func kickstartLines(text string) ([]kickstartLine, []error) {
	var out []kickstartLine
	var wrong []error
	bad := func(line int, format string, args ...any) {
		wrong = append(wrong, fmt.Errorf("line %d: "+format, append([]any{line}, args...)...))
	}
	var section *kickstartLine
	var body strings.Builder
	skip := func() {
		if section != nil {
			body.WriteByte('\n') // keeps the lines of the body in step
		}
	}
	end := func() {
		section.body = body.String()
		out = append(out, *section)
		section = nil
		body.Reset()
	}
	number := 0
	for raw := range strings.Lines(text) {
		number++
		line := strings.TrimSuffix(raw, "\n")
		if at := lineBreak.FindString(line); at != "" {
			bad(number, "%+q ends the line for the installer: remove it", at)
			skip()
			continue
		}
		first, _, _ := strings.Cut(strings.ReplaceAll(strings.TrimSpace(line), "\t", " "), " ")
		switch {
		case strings.HasPrefix(first, "%ksappend"), section != nil && first == "%include":
			bad(number, "%s includes a file without a digest", first)
			skip()
			continue
		case section != nil && first == "%end":
			end()
			continue
		case section != nil && slices.Contains(kickstartSections, first):
			bad(section.line, "%s has no %%end", section.words[0])
			end()
		case section != nil:
			body.WriteString(raw)
			continue
		}
		words, err := kickstartWords(line)
		switch {
		case err != nil:
			bad(number, "%w", err)
		case len(words) == 0:
		case words[0] == "%include":
			bad(number, "%s includes a file without a digest", words[0])
		case strings.HasPrefix(words[0], "%"):
			section = &kickstartLine{line: number, words: words}
		default:
			out = append(out, kickstartLine{line: number, words: words})
		}
	}
	if section != nil {
		bad(section.line, "%s has no %%end", section.words[0])
		end()
	}
	return out, wrong
}

// kickstartWords splits a line into words like Anaconda, which uses Python's shlex: quotes, backslashes, and comments, which also begin in a word.
func kickstartWords(line string) ([]string, error) {
	var out []string
	var word strings.Builder
	inside, quote := false, byte(0)
	for i := 0; i < len(line); i++ {
		c := line[i]
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case c == '\\' && quote == 0 && i+1 == len(line):
			return nil, errors.New("nothing after the backslash at the end of the line")
		case c == '\\' && (quote == 0 || quote == '"' && i+1 < len(line) && (line[i+1] == '"' || line[i+1] == '\\')):
			i++
			word.WriteByte(line[i])
			inside = true
		case quote != 0:
			word.WriteByte(c)
		case c == '"' || c == '\'':
			quote, inside = c, true
		case c == ' ' || c == '\t' || c == '#':
			if inside {
				out = append(out, word.String())
				word.Reset()
				inside = false
			}
			if c == '#' {
				return out, nil
			}
		default:
			word.WriteByte(c)
			inside = true
		}
	}
	if quote != 0 {
		return nil, fmt.Errorf("unterminated quote %c", quote)
	}
	if inside {
		out = append(out, word.String())
	}
	return out, nil
}
