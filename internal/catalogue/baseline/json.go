package baseline

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// Schema is the format of the baseline. The version increases if an older hostcheck could misinterpret a newer baseline.
const Schema = "strongroom.baseline/v1"

// Path is the path of the baseline on a host.
const Path = "/usr/lib/strongroom/baseline.json"

type documentJSON struct {
	Schema   string           `json:"schema"`
	Profile  control.Profile  `json:"profile"`
	Guide    *control.Guide   `json:"guide,omitempty"`
	Waivers  []control.Waiver `json:"waivers,omitempty"`
	Controls []controlJSON    `json:"controls"`
}

type controlJSON struct {
	ID        string           `json:"id"`
	Family    string           `json:"family"`
	Title     string           `json:"title"`
	Severity  control.Severity `json:"severity"`
	Stage     control.Stage    `json:"stage"`
	Guide     []string         `json:"guide,omitempty"` // optional for site controls
	Refs      []string         `json:"refs,omitempty"`
	Rationale string           `json:"rationale"`
	Fix       string           `json:"fix,omitempty"`
	Resources []resourceJSON   `json:"resources"`
}

type resourceJSON struct {
	Kind   string          `json:"kind"`
	Fields json.RawMessage `json:"fields"`
}

// JSON returns the canonical JSON: fields in a fixed order, map keys sorted, no HTML escapes, one final newline. Its SHA-256 is the digest of
// the baseline.
func (b *Baseline) JSON() ([]byte, error) {
	doc := documentJSON{Schema: Schema, Profile: b.Profile, Waivers: b.Waivers}
	if len(b.Guide.Items) > 0 {
		doc.Guide = &b.Guide
	}
	for _, c := range b.Controls {
		j := controlJSON{
			ID: c.ID, Family: c.Family, Title: c.Title, Severity: c.Severity, Stage: c.Stage,
			Guide: c.Guide, Refs: c.Refs, Rationale: c.Rationale, Fix: c.Fix,
		}
		for _, r := range c.Resources {
			fields, err := encode(r, "")
			if err != nil {
				return nil, fmt.Errorf("encode %s: %w", r.Key(), err)
			}
			j.Resources = append(j.Resources, resourceJSON{r.Key().Kind, bytes.TrimSpace(fields)})
		}
		doc.Controls = append(doc.Controls, j)
	}
	return encode(doc, " ")
}

func encode(v any, indent string) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", indent)
	err := e.Encode(v)
	return b.Bytes(), err
}

// Fields returns the canonical JSON of a resource on one line.
func Fields(r control.Resource) (string, error) {
	raw, err := encode(r, "")
	return strings.TrimSpace(string(raw)), err
}

// Digest returns the SHA-256 of the canonical JSON, in hex.
func (b *Baseline) Digest() (string, error) {
	j, err := b.JSON()
	if err != nil {
		return "", err
	}
	return digestOf(j), nil
}

func digestOf(j []byte) string {
	sum := sha256.Sum256(j)
	return hex.EncodeToString(sum[:])
}

// Decode reads a baseline that a user has saved, in any encoding of [text.UTF8]. The digest is that of the baseline as it was written.
func Decode(r io.Reader) (*Baseline, string, error) {
	raw, err := text.ReadAll(r, 2*maxSize+2) // UTF-16 has twice the size, and a byte-order mark
	if errors.As(err, new(text.TooLarge)) {
		err = text.TooLarge(maxSize)
	}
	if err != nil {
		return nil, "", fmt.Errorf("read baseline: %w", err)
	}
	if raw, err = text.UTF8(raw); err != nil {
		return nil, "", fmt.Errorf("read baseline: %w", err)
	}
	return DecodeBytes(raw)
}

// DecodeBytes returns a baseline with the digest of its bytes. It rejects unknown fields and kinds, because ignoring a control would be a silent
// pass.
func DecodeBytes(raw []byte) (*Baseline, string, error) {
	if len(raw) > maxSize {
		return nil, "", fmt.Errorf("read baseline: %w", text.TooLarge(maxSize))
	}
	var doc documentJSON
	if err := strictjson.Decode(raw, &doc); err != nil || doc.Schema != Schema {
		return nil, "", fmt.Errorf("decode baseline: %w", cmp.Or(checkSchema(raw), err))
	}
	b, err := doc.baseline()
	if err != nil {
		return nil, "", fmt.Errorf("decode baseline: %w", err)
	}
	return b, digestOf(raw), nil
}

// checkSchema keeps the error for another format from being about an unknown field.
func checkSchema(raw []byte) error {
	var header struct {
		Schema string `json:"schema"`
	}
	err := strictjson.Extensible(raw, &header)
	switch {
	case err != nil, header.Schema == Schema:
		return err
	case strings.HasPrefix(header.Schema, "strongroom.baseline/"):
		return fmt.Errorf("schema %s, this hostcheck supports %s: %w", header.Schema, Schema, ErrNewer)
	}
	return fmt.Errorf("schema %q, want %s", header.Schema, Schema)
}

func (doc documentJSON) baseline() (*Baseline, error) {
	if len(doc.Controls) == 0 {
		return nil, errors.New("no controls")
	}
	b := &Baseline{Profile: doc.Profile}
	if doc.Guide != nil {
		b.Guide = *doc.Guide
	}
	for _, j := range doc.Controls {
		c, err := j.control()
		if err != nil {
			return nil, err
		}
		b.Controls = append(b.Controls, c)
	}
	return b, b.setWaivers(doc.Waivers)
}

func (j controlJSON) control() (control.Control, error) {
	c := control.Control{
		ID: j.ID, Family: j.Family, Title: j.Title, Severity: j.Severity, Stage: j.Stage,
		Guide: j.Guide, Refs: j.Refs, Rationale: j.Rationale, Fix: j.Fix,
	}
	hasSeverity := c.Severity == control.Must || c.Severity == control.Should
	if !control.ValidID(c.ID) || !hasSeverity || len(j.Resources) == 0 {
		return c, fmt.Errorf("control %q is incomplete", c.ID)
	}
	for _, stated := range j.Resources {
		r, err := stated.resource()
		if err != nil {
			return c, fmt.Errorf("control %s: %w", c.ID, err)
		}
		c.Resources = append(c.Resources, r)
	}
	return c, nil
}

func (j resourceJSON) resource() (control.Resource, error) {
	r, ok := resource.New(j.Kind)
	if !ok {
		return nil, fmt.Errorf("unsupported kind %q: %w", j.Kind, ErrNewer)
	}
	if err := strictjson.Decode(j.Fields, r); err != nil {
		return nil, fmt.Errorf("the fields of %s: %w", j.Kind, err)
	}
	if err := r.Validate(); err != nil {
		return nil, fmt.Errorf("invalid %s: %w", j.Kind, err)
	}
	return r, nil
}

// ErrNewer reports that the baseline requires a newer version of this program.
var ErrNewer = errors.New("the baseline is from a newer version; use the hostcheck of the same image")

const maxSize = 8 << 20
