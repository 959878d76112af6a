package docs

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// ProjectURL precedes the path of a file of the repository in a link.
const ProjectURL = "https://github.com/strongroom/strongroom/blob/main/"

const width = 80

var (
	link     = regexp.MustCompile(`!?\[((?:[^\[\]]|\[[^\]]*\])*)\]\(([^)\s]+)\)`)
	bold     = regexp.MustCompile(`\*\*([^*]+)\*\*`)
	listItem = regexp.MustCompile(`^ *([*-]|\d+\.) +`)
	// word keeps a reference to a topic on one line, and also code, which a reader may want to copy.
	word = regexp.MustCompile("(?:\\(imagebuild help [a-z-]+\\)|`[^`]*`|\\S)+")
)

// Text returns the topic as plain text for a terminal.
func (t Topic) Text() string {
	var b strings.Builder
	for rest := t.lines; len(rest) > 0; {
		text, used := t.block(rest)
		rest = rest[used:]
		if text != "\n" || !strings.HasSuffix(b.String(), "\n\n") {
			b.WriteString(text)
		}
	}
	return strings.TrimRight(b.String(), "\n") + "\n"
}

// block converts the block with which the lines begin, and returns how many lines it has.
func (t Topic) block(lines []string) (text string, used int) {
	first := strings.TrimSpace(lines[0])
	indent := lines[0][:strings.Index(lines[0], first)]
	// until counts the lines before the next one that matches.
	until := func(matches func(string) bool) int {
		if i := slices.IndexFunc(lines[1:], matches); i >= 0 {
			return i + 1
		}
		return len(lines)
	}
	switch {
	case first == "":
		return "\n", 1
	case strings.HasPrefix(first, "<!--"):
		return "", max(1, 1+slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, "-->") }))
	case isFence(first):
		end := until(isFence)
		return code(lines[1:end]), min(end+1, len(lines))
	case heading.MatchString(lines[0]):
		m := heading.FindStringSubmatch(lines[0])
		title, rule := plainTitle(m[2]), "-"
		if len(m[1]) == t.level {
			rule = "="
		}
		return title + "\n" + strings.Repeat(rule, utf8.RuneCountInString(title)) + "\n", 1
	case isRow(first):
		end := until(func(line string) bool { return !isRow(line) })
		return t.table(indent, lines[:end]), end
	}
	end := until(endsParagraph)
	if marker := listItem.FindString(lines[0]); marker != "" {
		indent = marker
	}
	paragraph := strings.Join(lines[:end], " ")[len(indent):]
	return wrap(indent, strings.Repeat(" ", len(indent)), t.inline(paragraph)), end
}

func isRow(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "|") }

func endsParagraph(line string) bool {
	trimmed := strings.TrimSpace(line)
	return trimmed == "" || strings.HasPrefix(trimmed, "<!--") ||
		isFence(line) || isRow(line) || heading.MatchString(line) || listItem.MatchString(line)
}

func code(lines []string) string {
	var b strings.Builder
	for _, line := range lines {
		b.WriteString(strings.TrimRight("    "+line, " ") + "\n")
	}
	return b.String()
}

// table prints each row as an entry of a list, because most tables are wider than a terminal.
func (t Topic) table(indent string, rows []string) string {
	var b strings.Builder
	header := cells(rows[0])
	for _, row := range rows[min(2, len(rows)):] {
		for i, cell := range cells(row) {
			if cell == "" {
				continue
			}
			if i < len(header) && header[i] != "" && (i > 0 || len(header) > 2) {
				cell = header[i] + ": " + cell
			}
			if i == 0 {
				b.WriteString(wrap(indent+"* ", indent+"  ", t.inline(cell)))
			} else {
				b.WriteString(wrap(indent+"    ", indent+"      ", t.inline(cell)))
			}
		}
	}
	return b.String()
}

func cells(row string) []string {
	const escapedBar = "\x00"
	row = strings.ReplaceAll(strings.TrimSpace(row), `\|`, escapedBar)
	all := strings.Split(strings.TrimSuffix(row[1:], "|"), "|")
	for i, cell := range all {
		all[i] = strings.ReplaceAll(strings.TrimSpace(cell), escapedBar, "|")
	}
	return all
}

// inline removes the emphasis from a text, and says where its links lead.
func (t Topic) inline(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	return link.ReplaceAllStringFunc(bold.ReplaceAllString(text, "$1"), func(match string) string {
		m := link.FindStringSubmatch(match)
		if place := t.destination(m[2]); place != "" {
			return m[1] + " (" + place + ")"
		}
		return m[1]
	})
}

// destination returns the command or the URL for a link's target. It is empty if the target is part of this topic.
func (t Topic) destination(target string) string {
	if strings.Contains(target, "://") {
		return target
	}
	file, anchor, _ := strings.Cut(target, "#")
	page := t.page
	if file != "" {
		page = path.Join(path.Dir(t.page), file)
	}
	if page == t.page && slices.Contains(t.anchors, anchor) {
		return ""
	}
	if name := topicAt(page, anchor); name != "" {
		return "imagebuild help " + name
	}
	return ProjectURL + path.Join("docs", page) + strings.TrimPrefix(target, file)
}

// wrap breaks a text into lines. The first line begins with first, and the others with indent.
func wrap(first, indent, text string) string {
	var b strings.Builder
	line := first
	for i, next := range word.FindAllString(text, -1) {
		switch {
		case i == 0:
			line += next
		case utf8.RuneCountInString(line+" "+next) > width:
			b.WriteString(line + "\n")
			line = indent + next
		default:
			line += " " + next
		}
	}
	return b.String() + line + "\n"
}
