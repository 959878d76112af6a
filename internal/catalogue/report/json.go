package report

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// WriteJSON writes the document with one final newline.
func WriteJSON(w io.Writer, d *Document) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", " ")
	return e.Encode(d.withResults()) // An agent adds the server's version later, and a stored report may state no results.
}

// maxReport is the largest report, in MiB. One with every control has less than half of one.
const maxReport = 32

// ReadJSON reads a document and refuses another schema and unknown values. Strings in the document still come from the
// host unescaped: every writer escapes them.
func ReadJSON(r io.Reader) (*Document, error) {
	content, err := io.ReadAll(io.LimitReader(r, maxReport<<20+1))
	if err != nil {
		return nil, fmt.Errorf("cannot read report: %w", err)
	}
	if len(content) > maxReport<<20 {
		return nil, fmt.Errorf("cannot decode report: larger than %d MiB", maxReport)
	}
	var format struct {
		Schema string `json:"schema"`
	}
	if err := strictjson.Extensible(content, &format); err != nil {
		return nil, fmt.Errorf("cannot decode report: %w", err)
	}
	if format.Schema != Schema { // before the rest, which has other types in another schema
		return nil, fmt.Errorf("cannot decode report: schema is %q, not %s", format.Schema, Schema)
	}
	var d Document
	if err := strictjson.Extensible(content, &d); err != nil {
		return nil, fmt.Errorf("cannot decode report: %w", err)
	}
	if err := d.validate(); err != nil {
		return nil, fmt.Errorf("cannot decode report: %w", err)
	}
	d.fill()
	d.renameChecks()
	return &d, nil
}

// fill makes absent lists empty: older versions wrote fewer members, and consumers expect lists that are never null.
func (d *Document) fill() {
	d.Guide, d.Controls = filled(d.Guide), filled(d.Controls)
	for i := range d.Guide {
		d.Guide[i].Controls = filled(d.Guide[i].Controls)
	}
	for i := range d.Controls {
		c := &d.Controls[i]
		c.Guide, c.Refs, c.Observations = filled(c.Guide), filled(c.Refs), filled(c.Observations)
	}
	if d.Summary == nil {
		d.Summary = map[string]int{}
	}
}

func filled[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// validate refuses values that no run writes. Unknown outcomes and stages were refused by their own decoders.
func (d *Document) validate() error {
	if !slices.Contains(Verdicts, d.Verdict) {
		return fmt.Errorf("unknown verdict %q", d.Verdict)
	}
	if !(d.Seconds >= 0 && d.Seconds < 1e6) {
		return fmt.Errorf("seconds: %g is out of range", d.Seconds)
	}
	for name, n := range d.Summary {
		var o control.Outcome
		if err := o.UnmarshalText([]byte(name)); err != nil || n < 1 {
			return fmt.Errorf("summary: invalid entry %q: %d", name, n)
		}
	}
	for _, c := range d.Controls {
		if !control.ValidID(c.ID) {
			return fmt.Errorf("control %q: invalid id", c.ID)
		}
		if c.Severity != control.Must && c.Severity != control.Should {
			return fmt.Errorf("control %s: unknown severity %q", c.ID, c.Severity)
		}
		for _, o := range c.Observations {
			if o.Layer != control.OnDisk && o.Layer != control.Effective {
				return fmt.Errorf("control %s: unknown layer %q", c.ID, o.Layer)
			}
		}
	}
	for _, g := range d.Guide {
		if g.Level != control.GuideBaseline && g.Level != control.GuideExtended {
			return fmt.Errorf("guide item %q: unknown level %q", g.Item, g.Level)
		}
	}
	return nil
}
