package fleet

import (
	_ "embed"
	"errors"
	"html/template"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

var (
	//go:embed fleet.css
	style string
	//go:embed fleet.html
	body string
	//go:embed audit.css
	auditStyle string
	//go:embed audit.html
	auditParts string
)

// WriteHTML writes a fleet as a self-contained, printable page without scripts. Problems come first, and nodes in the
// same state share a row, so that a fleet of hundreds stays readable. The page of a fleet with an audit is about the guide.
func WriteHTML(w io.Writer, f *Fleet) error {
	t, err := template.New("fleet.html").Funcs(template.FuncMap{
		"symbol": page.Symbol,
		"word":   page.Word,
		"plural": page.Plural,
		"join":   strings.Join,
		"when":   when,
		"number": func(x float64) string { return strconv.FormatFloat(x, 'f', 1, 64) },
	}).Parse(body + auditParts)
	if err != nil {
		return err
	}
	v := newView(f)
	if f.Audit != nil {
		return writeAudit(w, t, v)
	}
	p := page.New(w, "Fleet: "+v.Banner.Title, style)
	if err := t.Execute(p, v); err != nil {
		return err
	}
	return p.Close()
}

func writeAudit(w io.Writer, t *template.Template, v *view) error {
	p := page.New(w, "Hardening report of "+v.Audit.Cluster+", "+when(v.At), auditStyle)
	var errs []error
	part := func(name string) { errs = append(errs, t.ExecuteTemplate(p, name, v)) }
	part("audit-headline")
	p.Bar(report.CountResults(v.Audit.Items))
	part("audit-identity")
	report.WriteItems(p, v.Audit.Items, false)
	part("audit-details")
	report.WriteResultLegend(p)
	part("audit-end")
	return errors.Join(append(errs, p.Close())...)
}

// when formats a time for people, in UTC.
func when(t time.Time) string {
	if t.IsZero() {
		return "–"
	}
	return t.UTC().Format("2006-01-02 15:04 UTC")
}
