package fleet

import (
	_ "embed"
	"html/template"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
)

var (
	//go:embed fleet.css
	style string
	//go:embed fleet.html
	body string
)

// WriteHTML writes a fleet as a self-contained, printable page without scripts. Problems come first, and nodes in the
// same state share a row, so that a fleet of hundreds stays readable.
func WriteHTML(w io.Writer, f *Fleet) error {
	t, err := template.New("fleet.html").Funcs(template.FuncMap{
		"symbol": page.Symbol,
		"word":   page.Word,
		"plural": page.Plural,
		"join":   strings.Join,
		"when":   when,
		"number": func(x float64) string { return strconv.FormatFloat(x, 'f', 1, 64) },
	}).Parse(body)
	if err != nil {
		return err
	}
	v := newView(f)
	p := page.New(w, "Fleet: "+v.Banner.Title, style)
	if err := t.Execute(p, v); err != nil {
		return err
	}
	return p.Close()
}

// when formats a time for people, in UTC.
func when(t time.Time) string {
	if t.IsZero() {
		return "–"
	}
	return t.UTC().Format("2006-01-02 15:04 UTC")
}
