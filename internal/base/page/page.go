// Package page writes self-contained HTML pages, without scripts, images or fonts. A content security policy in the page
// forbids everything but its own style.
//
// It does not use html/template: the linker keeps every exported method of every type in a program that executes templates,
// which would cost the agent a fifth more memory. Instead, all text goes through Put, and Put escapes every argument.
package page

import (
	"bufio"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"
)

//go:embed page.css
var style string

// Page is a page that is being written.
type Page struct{ out *bufio.Writer }

// New writes the head of a page, with the title, the common style and more style for this page. What is written next is in
// the body.
func New(w io.Writer, title, more string) *Page {
	p := &Page{bufio.NewWriter(w)}
	sum := sha256.Sum256([]byte(style + more))
	p.Put(`<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'sha256-%s'; base-uri 'none'; form-action 'none'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="referrer" content="no-referrer">
<title>%s</title>
<style>`, base64.StdEncoding.EncodeToString(sum[:]), title)
	p.Raw(style)
	p.Raw(more)
	p.Raw("</style>\n</head>\n<body>\n<a class=\"skip\" href=\"#main\">To the results</a>\n")
	return p
}

// Close ends the page and returns the first write error.
func (p *Page) Close() error {
	p.Raw("</body>\n</html>\n")
	return p.out.Flush()
}

// Raw writes constant HTML without escaping.
func (p *Page) Raw(part string) { p.out.WriteString(part) }

// Write writes HTML that html/template has escaped, for the pages that only imagebuild writes. Like Put, it makes
// control characters and those that change the direction of text visible.
func (p *Page) Write(escaped []byte) (int, error) {
	for rest := escaped; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		if r == '\n' || r != utf8.RuneError && strconv.IsPrint(r) {
			p.out.Write(rest[:size])
		} else {
			p.out.WriteString(Printable(string(rest[:size])))
		}
		rest = rest[size:]
	}
	return len(escaped), nil // Close reports a write error
}

// Put writes HTML with the arguments in place of %s and %d, in text or in quoted attributes. Arguments are escaped for both;
// control characters and those that change the direction of text are made visible.
func (p *Page) Put(format string, args ...any) {
	for i, a := range args {
		if _, number := a.(int); !number {
			args[i] = html.EscapeString(Printable(fmt.Sprint(a)))
		}
	}
	fmt.Fprintf(p.out, format, args...)
}

// Section begins a section with its heading and, if there is one, a sentence about it.
func (p *Page) Section(id, title, lead string) {
	p.Put("<section aria-labelledby=\"%s\"><h2 id=\"%s\">%s</h2>\n", id, id, title)
	if lead != "" {
		p.Put("<p class=\"lead\">%s</p>\n", lead)
	}
}

// Badge writes an outcome or a verdict as a symbol and a word.
func (p *Page) Badge(outcome any) {
	p.Put("<span class=\"badge %s\"><span aria-hidden=\"true\">%s</span> %s</span>", outcome, Symbol(outcome), Word(outcome))
}

// Bar writes a stacked bar, and below it the counts.
func (p *Page) Bar(parts []Part) {
	total, at := 0, 0
	for _, part := range parts {
		total += part.N
	}
	percent := func(k int) string { return strconv.FormatFloat(100*float64(k)/float64(total), 'f', 2, 64) }
	p.Raw(`<svg class="bar" aria-hidden="true" focusable="false">`)
	for _, part := range parts {
		p.Put(`<rect class="%s" x="%s%%" width="%s%%" height="100%%"/>`, part.Outcome, percent(at), percent(part.N))
		at += part.N
	}
	p.Raw("</svg>\n<ul class=\"counts\">")
	for _, part := range parts {
		p.Raw("<li>")
		p.Badge(part.Outcome)
		p.Put(" %d</li>", part.N)
	}
}

// Part of a bar.
type Part struct {
	Outcome any
	N       int
}

// Word gives an outcome or a verdict in title case.
func Word(outcome any) string {
	s := strings.ReplaceAll(fmt.Sprint(outcome), "-", " ")
	return strings.ToUpper(s[:min(1, len(s))]) + s[min(1, len(s)):]
}

// Symbol gives a symbol for an outcome, so that colour is not the only difference.
func Symbol(outcome any) string {
	switch fmt.Sprint(outcome) {
	case "pass", "verified":
		return "✓"
	case "partly-verified", "partly-checked":
		return "◐"
	case "needs-evidence", "procedure":
		return "□"
	case "fail", "failed":
		return "✕"
	case "pending":
		return "…"
	case "waived":
		return "◇"
	case "not-applicable", "not-checked":
		return "–"
	case "silent":
		return "○"
	}
	return "?"
}

func Plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + many
}

// Printable escapes everything that is not printable text on one line. Strings of a host must neither forge a line of a
// report nor control the terminal that shows it.
func Printable(s string) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsPrint(r) }) && utf8.ValidString(s) {
		return s
	}
	quoted := strconv.Quote(s)
	return quoted[1 : len(quoted)-1]
}

// PrintableLines is [Printable] for a text with several lines, such as an error with its hints. Names of files and words of other machines are in errors.
func PrintableLines(s string) string {
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		lines[i] = Printable(line)
	}
	return strings.Join(lines, "\n")
}
