package baseline

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/hardening/existing"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// Waivers are the waivers of a user's file: decisions to accept failing controls.
type Waivers struct {
	file    string
	entries []waiverEntry
	notices []string
}

type waiverEntry struct {
	control.Waiver
	line    int
	expires string // as in the file
}

type waiverFile struct {
	Waivers []waiverText `yaml:"waivers"`
}

type waiverText struct {
	Control string `yaml:"control"`
	Reason  string `yaml:"reason"`
	Owner   string `yaml:"owner"`
	Expires string `yaml:"expires"`
}

// ParseWaivers parses a file with waivers:
//
//	waivers:
//	  - control: kernel-lockdown
//	    reason: the vendor's driver is not signed yet, ticket OPS-1234
//	    owner: storage team
//	    expires: 2027-01-31
//
// It returns all errors at once, each with file and line.
func ParseWaivers(file string, content []byte) (*Waivers, error) {
	root, err := document(file, content)
	if err != nil {
		return nil, err
	}
	var parsed waiverFile
	if err := decodeStrict(root, &parsed); err != nil {
		return nil, inFile(file, err)
	}
	if len(parsed.Waivers) == 0 {
		return nil, fmt.Errorf("%s: no waivers (want waivers: [{control: …, reason: …, owner: …, expires: …}])", place(file, root.Line))
	}
	w := &Waivers{file: file, notices: cutTexts(file, root)}
	var errs []error
	seen := map[string]int{}
	for i, line := range itemLines(root, "waivers") {
		t := parsed.Waivers[i]
		e := waiverEntry{line: line, expires: t.Expires, Waiver: control.Waiver{
			Control: t.Control, Reason: strings.TrimSpace(t.Reason), Owner: oneLine(strings.TrimSpace(t.Owner)),
		}}
		complain := func(err error) {
			errs = append(errs, fmt.Errorf("%s: waiver for %q: %w", place(file, line), t.Control, err))
		}
		if t.Expires != "" {
			if e.Expires, err = control.ParseExpiry(t.Expires); err != nil {
				complain(fmt.Errorf("expires: %w", err))
				continue
			}
		}
		if err := e.Valid(); err != nil {
			complain(err)
			continue
		}
		if before, dup := seen[t.Control]; dup {
			complain(fmt.Errorf("duplicate of line %d", before))
			continue
		}
		seen[t.Control] = line
		w.entries = append(w.entries, e)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return w, nil
}

// procedureInCloud maps a control to the procedure that takes its place in a cloud. A file may still waive the control, because it may serve other
// platforms too.
var procedureInCloud = map[string]string{
	"data-encrypted":          "data-encrypted-by-provider",
	"firmware-secure-boot-on": "firmware-boot-by-provider",
}

// Waive adds waivers to the baseline. lapsed reports whether a waiver has expired when the image is baked, which is an error: the nodes would
// fail from the start.
func (b *Baseline) Waive(w *Waivers, lapsed func(control.Waiver) bool) error {
	var errs []error
	all := slices.Clone(b.Waivers)
	for _, e := range w.entries {
		complain := func(format string, args ...any) {
			errs = append(errs, fmt.Errorf("%s: waiver for %q: %w", place(w.file, e.line), e.Control, fmt.Errorf(format, args...)))
		}
		if procedure, isReplaced := b.Find(procedureInCloud[e.Control]); isReplaced && procedure.Procedural() {
			b.Notices = append(b.Notices, fmt.Sprintf("%s: the waiver for %s is ignored, because a cloud has the procedure %s instead",
				place(w.file, e.line), e.Control, procedure.ID))
			continue
		}
		waiver := e.Waiver
		waiver.Control = b.waivedID(e.Control)
		isSuperseded := waiver.Control != e.Control && w.names(waiver.Control)
		if isSuperseded {
			continue
		}
		c, known := b.Find(waiver.Control)
		switch {
		case !known:
			complain("this profile has no such control; list them with imagebuild controls, or on a host with hostcheck explain")
		case c.Procedural():
			complain("the control is a procedure, which never fails")
		case lapsed(e.Waiver):
			complain("expired (%s): extend or remove the waiver", e.expires)
		}
		all = append(all, waiver)
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	b.Notices = append(b.Notices, w.notices...)
	return b.setWaivers(all)
}

// waivedID translates the old id of a check, unless a site has given that id to a control of its own.
func (b *Baseline) waivedID(id string) string {
	if _, known := b.Find(id); known {
		return id
	}
	return existing.CurrentID(id)
}

func (w *Waivers) names(id string) bool {
	return slices.ContainsFunc(w.entries, func(e waiverEntry) bool { return e.Control == id })
}

// setWaivers validates and sorts the waivers.
func (b *Baseline) setWaivers(waivers []control.Waiver) error {
	slices.SortFunc(waivers, func(a, z control.Waiver) int { return strings.Compare(a.Control, z.Control) })
	for i, w := range waivers {
		if err := w.Valid(); err != nil {
			return fmt.Errorf("waiver for %q: %w", w.Control, err)
		}
		if _, known := b.Find(w.Control); !known {
			return fmt.Errorf("waiver for %q: no such control", w.Control)
		}
		if i > 0 && waivers[i-1].Control == w.Control {
			return fmt.Errorf("waiver for %q: duplicate", w.Control)
		}
		waivers[i].Expires = w.Expires.UTC()
	}
	b.Waivers = waivers
	return nil
}

// Waiver returns the waiver for a control, or nil.
func (b *Baseline) Waiver(id string) *control.Waiver {
	for i, w := range b.Waivers {
		if w.Control == id {
			return &b.Waivers[i]
		}
	}
	return nil
}
