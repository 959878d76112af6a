package baseline

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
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
	doc, err := splitDocument(raw)
	if err != nil {
		return nil, "", err
	}
	b := &Baseline{}
	var waivers []control.Waiver
	var d strictjson.Decoder
	for _, part := range []struct {
		name   string
		target any
	}{{"profile", &b.Profile}, {"waivers", &waivers}} {
		if doc[part.name] == nil {
			continue
		}
		if err := d.Decode(doc[part.name], part.target); err != nil {
			return nil, "", fmt.Errorf("decode baseline: %s: %w", part.name, err)
		}
	}
	separateEarlierParameters(b.Profile.Parameters)
	if doc["guide"] != nil {
		if err := readGuide(strictjson.NewReader(doc["guide"]), &d, &b.Guide); err != nil {
			return nil, "", fmt.Errorf("decode baseline: guide: %w", err)
		}
	}
	if doc["controls"] != nil {
		r := strictjson.NewReader(doc["controls"])
		var refused error // an error in a control, which does not need its position
		err := r.Array(func() error {
			c, resources, err := readControl(r)
			if err != nil {
				return err
			}
			complete := control.ValidID(c.ID) && (c.Severity == control.Must || c.Severity == control.Should)
			if complete {
				if c.Resources, refused = decodeResources(c.ID, resources, &d); refused != nil {
					return refused
				}
			}
			if len(c.Resources) == 0 {
				refused = fmt.Errorf("decode baseline: control %q is incomplete", c.ID)
			}
			b.Controls = append(b.Controls, c)
			return refused
		})
		if refused != nil {
			return nil, "", refused
		}
		if err != nil {
			return nil, "", fmt.Errorf("decode baseline: controls: %w", err)
		}
	}
	if len(b.Controls) == 0 {
		return nil, "", errors.New("decode baseline: no controls")
	}
	if err := b.setWaivers(waivers); err != nil {
		return nil, "", fmt.Errorf("decode baseline: %w", err)
	}
	return b, digestOf(raw), nil
}

// splitDocument returns the raw fields of a baseline. It checks the schema first, so that the error for a newer format is not about an unknown
// field.
func splitDocument(raw []byte) (map[string][]byte, error) {
	doc := map[string][]byte{}
	var schema string
	var unknown error
	r := strictjson.NewReader(raw)
	err := r.Object(func(name string) (err error) {
		switch name {
		case "schema":
			schema, err = r.String()
			return err
		case "profile", "guide", "waivers", "controls":
		default:
			unknown = strictjson.Unknown(name)
		}
		doc[name], err = r.Raw()
		return err
	})
	if err == nil {
		err = r.End()
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, hints.With(errors.New("decode baseline: empty or incomplete"), "copy the file again")
	}
	if err != nil {
		return nil, fmt.Errorf("decode baseline: %w", err)
	}
	if schema != Schema {
		if strings.HasPrefix(schema, "strongroom.baseline/") {
			return nil, fmt.Errorf("decode baseline: schema %s, this hostcheck supports %s: %w", schema, Schema, ErrNewer)
		}
		return nil, fmt.Errorf("decode baseline: schema %q, want %s", schema, Schema)
	}
	if unknown != nil {
		return nil, fmt.Errorf("decode baseline: %w", unknown)
	}
	return doc, nil
}

// readGuide decodes a [control.Guide] item by item, which needs less memory than decoding it at once.
func readGuide(r *strictjson.Reader, d *strictjson.Decoder, guide *control.Guide) error {
	return r.Object(func(name string) (err error) {
		switch name {
		case "name":
			guide.Name, err = r.String()
		case "revision":
			guide.Revision, err = r.String()
		case "url":
			guide.URL, err = r.String()
		case "items":
			err = r.Array(func() error {
				var item control.GuideItem
				raw, err := r.Raw()
				if err == nil {
					err = d.Decode(raw, &item)
				}
				guide.Items = append(guide.Items, item)
				return err
			})
		default:
			err = strictjson.Unknown(name)
		}
		return err
	})
}

// readControl decodes a [controlJSON] without copying its texts, which are most of a baseline. It returns the raw resources, because their
// errors contain the ID of the control, which may follow later.
func readControl(r *strictjson.Reader) (c control.Control, resources []byte, err error) {
	err = r.Object(func(name string) (err error) {
		switch name {
		case "id":
			c.ID, err = r.String()
		case "family":
			c.Family, err = r.String()
		case "title":
			c.Title, err = r.String()
		case "severity":
			var severity string
			severity, err = r.String()
			c.Severity = control.Severity(severity)
		case "stage":
			var stage []byte
			if stage, err = r.Bytes(); err == nil {
				err = c.Stage.UnmarshalText(stage)
			}
		case "guide":
			c.Guide, err = r.Strings()
		case "refs":
			c.Refs, err = r.Strings()
		case "rationale":
			c.Rationale, err = r.String()
		case "fix":
			c.Fix, err = r.String()
		case "resources":
			resources, err = r.Raw()
		default:
			err = strictjson.Unknown(name)
		}
		return err
	})
	return c, resources, err
}

// decodeResources decodes the [resourceJSON] list of a control.
func decodeResources(id string, raw []byte, d *strictjson.Decoder) (out []control.Resource, err error) {
	if raw == nil {
		return nil, nil
	}
	r := strictjson.NewReader(raw)
	var refused error
	err = r.Array(func() error {
		var kind string
		var fields []byte
		if err := r.Object(func(name string) (err error) {
			switch name {
			case "kind":
				kind, err = r.String()
			case "fields":
				fields, err = r.Raw()
			default:
				err = strictjson.Unknown(name)
			}
			return err
		}); err != nil {
			return err
		}
		res, ok := resource.New(kind)
		if !ok {
			refused = fmt.Errorf("control %s: unsupported kind %q: %w", id, kind, ErrNewer)
		} else if err := d.Decode(fields, res); err != nil {
			refused = fmt.Errorf("control %s: decode %s: %w", id, kind, err)
		} else if err := res.Validate(); err != nil {
			refused = fmt.Errorf("control %s: invalid %s: %w", id, kind, err)
		}
		out = append(out, res)
		return refused
	})
	if refused == nil && err != nil {
		refused = fmt.Errorf("decode baseline: resources of control %q: %w", id, err)
	}
	return out, refused
}

// ErrNewer reports that the baseline requires a newer version of this program.
var ErrNewer = errors.New("the baseline is from a newer version; use the hostcheck of the same image")

const maxSize = 8 << 20
