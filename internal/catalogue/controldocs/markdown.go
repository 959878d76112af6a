package controldocs

import (
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/page"
)

// oneLine joins the lines of a folded text, and escapes what is not text: site controls are written by others.
func oneLine(s string) string { return page.Printable(strings.Join(strings.Fields(s), " ")) }

var (
	backticks = regexp.MustCompile("`+")
	// markup matches what Markdown would not show as it is, and before that what it would: underscores within a word, a backslash before one.
	markup = regexp.MustCompile(`[\pL\pN]+(?:_+[\pL\pN]+)+|\\[\pL\pN]|\]\(|&#?\w+;|[\\*_~<` + "`]")
)

// prose is a text in Markdown that is shown as it was written. Its only markup is `inline code`.
func prose(s string) string {
	s = oneLine(s)
	var b strings.Builder
	done := 0
	runs := backticks.FindAllStringIndex(s, -1)
	for i, open := range runs {
		if open[0] < done {
			continue
		}
		if n := slices.IndexFunc(runs[i+1:], func(r []int) bool { return r[1]-r[0] == open[1]-open[0] }); n >= 0 {
			end := runs[i+1+n][1]
			b.WriteString(literal(s[done:open[0]]) + s[open[0]:end])
			done = end
		}
	}
	return page.Paragraph(b.String() + literal(s[done:]))
}

// literal escapes the markup within a line.
func literal(s string) string {
	return markup.ReplaceAllStringFunc(s, func(m string) string {
		switch {
		case m == "<":
			return "&lt;"
		case m == "](":
			return `]\(`
		case len(m) == 1, m[0] == '&':
			return `\` + m
		}
		return m
	})
}

// cell makes Markdown fit into a table.
func cell(s string) string { return strings.ReplaceAll(s, "|", `\|`) }

// code is a text as inline code.
func code(s string) string {
	fence := fenceFor(s, "`")
	if len(fence) > 1 {
		return fence + " " + page.Printable(s) + " " + fence
	}
	return fence + page.Printable(s) + fence
}

// codes joins texts, each as inline code.
func codes(list []string, separator string) string {
	all := make([]string, len(list))
	for i, s := range list {
		all[i] = code(s)
	}
	return strings.Join(all, separator)
}

// block is a text as a block of code, indented to be a part of a list.
func block(s string) string {
	fence := fenceFor(s, "```")
	var b strings.Builder
	b.WriteString("\n\n  " + fence + "\n")
	for line := range strings.Lines(strings.TrimSuffix(s, "\n")) {
		parts := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		for i := range parts {
			parts[i] = page.Printable(parts[i])
		}
		b.WriteString("  " + strings.Join(parts, "\t") + "\n")
	}
	b.WriteString("  " + fence + "\n")
	return b.String()
}

// fenceFor returns a fence that the text does not contain.
func fenceFor(s, fence string) string {
	for strings.Contains(s, fence) {
		fence += "`"
	}
	return fence
}
