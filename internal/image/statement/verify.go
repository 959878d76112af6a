package statement

import (
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/sbom"
)

// Schema versions the result of a verification.
const Schema = "strongroom.verification/v1"

// Outcome is the result of a check.
type Outcome string

// Outcomes. Unknown means that a check could not run, which is not a pass.
const (
	Pass    Outcome = "pass"
	Fail    Outcome = "fail"
	Unknown Outcome = "unknown"
)

// Check is the result of one check.
type Check struct {
	Name    string  `json:"name"` // "signature", "file disk.raw"
	Outcome Outcome `json:"outcome"`
	Message string  `json:"says,omitempty"`
}

// Result is the result of a verification.
type Result struct {
	Schema    string     `json:"schema"`
	Outcome   Outcome    `json:"outcome"` // the worst of the checks
	Key       string     `json:"key,omitempty"`
	Checks    []Check    `json:"checks"`
	Predicate *Predicate `json:"predicate,omitempty"` // only with a valid signature
}

// Options are the trusted keys, and what to verify.
type Options struct {
	Keys []crypto.PublicKey // one of them must have signed the statement
	Now  time.Time
	// File restricts the verification to one file, such as a disk that was copied without the others.
	File string
}

// Verify verifies the output directory of a bake, or one file, with the statement in the directory. It works offline and does not write.
func Verify(ctx context.Context, dir string, o Options) (*Result, error) {
	text, err := readStatement(dir)
	if err != nil {
		return nil, err
	}
	return VerifyText(ctx, dir, text, o)
}

// maxSBOM is the size of the largest SBOM, which grows with the packages of an image.
const maxSBOM = 256 << 20

func readStatement(dir string) ([]byte, error) {
	f, err := os.Open(filepath.Join(dir, FileName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, hints.With(fmt.Errorf("cannot verify %s: no %s", dir, FileName), "bake the image with a signing block, or pass the statement if it is in another directory")
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the statement: %w", err)
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, MaxSize+1))
}

// VerifyText is like Verify with the content of the statement.
func VerifyText(ctx context.Context, dir string, text []byte, o Options) (*Result, error) {
	v := &verification{ctx: ctx, dir: dir, result: &Result{Schema: Schema}}
	e, err := Parse(text)
	if err != nil {
		v.add("statement", Fail, hints.Render(err))
		return v.finish(), nil
	}
	v.s = e.Statement
	key, err := e.Verify(ctx, o.Keys...)
	if err != nil {
		v.add("signature", Fail, hints.Render(err)) // nothing else in the statement can be trusted
		return v.finish(), nil
	}
	v.add("signature", Pass, "signed with key "+key)
	v.result.Key, v.result.Predicate = key, &v.s.Predicate
	v.validity(o.Now)
	if o.File != "" {
		return v.oneFile(o.File)
	}
	v.files()
	v.manifest()
	v.report()
	v.sboms()
	v.measurements()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return v.finish(), nil
}

type verification struct {
	ctx    context.Context
	dir    string
	s      Statement
	result *Result
	sound  map[string]bool // files that match the statement
}

func (v *verification) add(name string, outcome Outcome, message string) {
	v.result.Checks = append(v.result.Checks, Check{name, outcome, message})
}

// addDifferences adds a failed check with differences, or a pass without any.
func (v *verification) addDifferences(name string, wrong []string) {
	if len(wrong) == 0 {
		v.add(name, Pass, "")
		return
	}
	v.add(name, Fail, strings.Join(wrong, "; "))
}

func (v *verification) finish() *Result {
	worst := Pass
	for _, c := range v.result.Checks {
		if c.Outcome == Fail || c.Outcome == Unknown && worst == Pass {
			worst = c.Outcome
		}
	}
	v.result.Outcome = worst
	return v.result
}

func (v *verification) validity(now time.Time) {
	until := v.s.Predicate.ValidUntil
	switch {
	case until.IsZero():
	case now.After(until):
		v.add("validity", Fail, "the statement expired at "+until.Format(time.RFC3339))
	default:
		v.add("validity", Pass, "valid until "+until.Format(time.RFC3339))
	}
}

// oneFile verifies a single file.
func (v *verification) oneFile(name string) (*Result, error) {
	i := slices.IndexFunc(v.s.Subjects, func(s Subject) bool { return s.Name == name })
	if i < 0 {
		// The file may have been renamed: look for its digest.
		got, err := readSubject(v.ctx, v.dir, name)
		if err != nil {
			return nil, fmt.Errorf("cannot read %s: %w", name, err)
		}
		if i = slices.IndexFunc(v.s.Subjects, func(s Subject) bool { return s.SHA256 == got.SHA256 }); i < 0 {
			v.add("file "+name, Fail, "no file with this name or with SHA-256 "+got.SHA256+" in the statement")
			return v.finish(), nil
		}
		v.add("file "+name, Pass, "same as "+v.s.Subjects[i].Name)
		return v.finish(), nil
	}
	v.file(v.s.Subjects[i])
	return v.finish(), v.ctx.Err()
}

// files verifies all files of the statement, and reports those that are not in it.
func (v *verification) files() {
	v.sound = map[string]bool{}
	listed := map[string]bool{}
	for _, s := range v.s.Subjects {
		listed[s.Name] = true
		v.file(s)
	}
	names, err := list(v.dir)
	if err != nil {
		v.add("directory", Unknown, hints.Render(err))
		return
	}
	for _, name := range names {
		if !listed[name] {
			v.add("file "+name, Fail, "unexpected file, not in the statement")
		}
	}
}

func (v *verification) file(want Subject) {
	name := "file " + want.Name
	info, err := os.Lstat(filepath.Join(v.dir, filepath.FromSlash(want.Name)))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		v.add(name, Fail, "missing file")
		return
	case err != nil:
		v.add(name, Unknown, hints.Render(err))
		return
	case info.Mode().IsRegular() && info.Size() < want.Size:
		v.add(name, Fail, fmt.Sprintf("truncated: size is %d bytes, want %d", info.Size(), want.Size))
		return
	case info.Mode().IsRegular() && info.Size() > want.Size:
		v.add(name, Fail, fmt.Sprintf("data appended: size is %d bytes, want %d", info.Size(), want.Size))
		return
	}
	got, err := readSubject(v.ctx, v.dir, want.Name)
	switch {
	case err != nil:
		v.add(name, Unknown, hints.Render(err))
	case got.SHA256 != want.SHA256:
		v.add(name, Fail, "changed: SHA-256 is "+got.SHA256+", want "+want.SHA256)
	default:
		v.add(name, Pass, "")
		if v.sound != nil {
			v.sound[want.Name] = true
		}
	}
}

// differs collects differences from the statement.
type differs []string

func (d *differs) compare(what, got, want string) {
	if got != want {
		*d = append(*d, fmt.Sprintf("%s is %s, want %s as in the statement", what, cmp.Or(got, "missing"), cmp.Or(want, "none")))
	}
}

// manifest compares the manifest with the statement. For the statement of another image, this reports name and version, not only digests.
func (v *verification) manifest() {
	m, err := readManifest(v.dir)
	if err != nil {
		v.add("image", Unknown, hints.Render(err))
		return
	}
	p := v.s.Predicate
	var wrong differs
	wrong.compare("image", m.Name+" "+m.Version, p.Name+" "+p.Version)
	wrong.compare("root hash", m.RootHash, p.RootHash)
	wrong.compare("overlay", m.Overlay, p.Overlay)
	wrong.compare("distribution", strings.TrimSpace(m.Distribution+" "+m.Snapshot), strings.TrimSpace(p.Distribution+" "+p.Snapshot))
	wrong.compare("profile", m.Profile, p.Profile)
	if m.Netboot != nil {
		wrong.compare("root hash of the netboot bundle", m.Netboot.RootHash, p.RootHash)
	}
	listed := map[string]string{}
	for _, s := range v.s.Subjects {
		listed[s.Name] = s.SHA256
	}
	for _, f := range m.listed() {
		wrong.compare("SHA-256 of "+f.Name+" in the manifest", f.SHA256, listed[f.Name])
	}
	v.addDifferences("image", wrong)
	v.lock(m.Lock)
}

func (v *verification) lock(got *Lock) {
	want := v.s.Predicate.Lock
	if got == nil && want == nil {
		return
	}
	var a, b Lock
	if got != nil {
		a = *got
	}
	if want != nil {
		b = *want
	}
	var wrong differs
	wrong.compare("SHA-256 of the lock in the manifest", a.SHA256, b.SHA256)
	wrong.compare("SHA-256 of "+b.Path, v.subject(b.Path), b.SHA256)
	v.addDifferences("lock", wrong)
}

// report verifies that the report on the finished tree is for this baseline and passes.
func (v *verification) report() {
	f, err := os.Open(filepath.Join(v.dir, ReportName))
	if err != nil {
		v.add("report", Unknown, hints.Render(err))
		return
	}
	defer f.Close()
	document, err := report.ReadJSON(f)
	if err != nil {
		v.add("report", Fail, hints.Render(err))
		return
	}
	var wrong differs
	wrong.compare("baseline of the report", document.Baseline, v.s.Predicate.Baseline)
	wrong.compare("verdict", string(document.Verdict), string(check.Pass))
	if !v.sound[ReportName] {
		wrong = append(wrong, "the report was changed after the bake")
	}
	v.addDifferences("report", wrong)
	wrong = nil
	wrong.compare("SHA-256", v.subject(ReportName), v.s.Predicate.Report)
	v.addDifferences("report digest", wrong)
}

// subject returns the digest of a file in the statement.
func (v *verification) subject(name string) string {
	for _, s := range v.s.Subjects {
		if s.Name == name {
			return s.SHA256
		}
	}
	return ""
}

// sboms verifies that the SBOMs are valid and for this image.
func (v *verification) sboms() {
	for name, want := range v.s.Predicate.SBOMs {
		if !plain(name) {
			v.add("sbom "+name, Fail, "invalid file name")
			continue
		}
		var wrong differs
		wrong.compare("SHA-256", v.subject(name), want)
		content, err := text.ReadFileUpTo(filepath.Join(v.dir, filepath.FromSlash(name)), maxSBOM)
		if err != nil {
			v.add("sbom "+name, Unknown, hints.Render(err))
			continue
		}
		summary, err := sbom.Read(content)
		if err != nil {
			wrong = append(wrong, hints.Render(err))
		} else {
			wrong.compare("image", summary.Name+" "+summary.Version, v.s.Predicate.Name+" "+v.s.Predicate.Version)
		}
		if !v.sound[name] {
			wrong = append(wrong, "the SBOM was changed after the bake")
		}
		v.addDifferences("sbom "+path.Base(name), wrong)
	}
	slices.SortStableFunc(v.result.Checks, func(a, b Check) int { // map order is random
		if strings.HasPrefix(a.Name, "sbom ") && strings.HasPrefix(b.Name, "sbom ") {
			return strings.Compare(a.Name, b.Name)
		}
		return 0
	})
}

// measurements compares measurements.json with the copy in the statement.
func (v *verification) measurements() {
	content, err := text.ReadFile(filepath.Join(v.dir, measure.FileName))
	if err != nil {
		v.add("measurements", Unknown, hints.Render(err))
		return
	}
	got, err := measure.Parse(content)
	if err != nil {
		v.add("measurements", Fail, hints.Render(err))
		return
	}
	want := v.s.Predicate.Measurements
	var wrong differs
	wrong.compare("root hash", got.RootHash, v.s.Predicate.RootHash)
	if !reflect.DeepEqual(got, want) {
		wrong = append(wrong, "the expected PCR values differ from the statement")
	}
	v.addDifferences("measurements", wrong)
}

// WriteText writes a result for a terminal.
func WriteText(w io.Writer, r *Result) error {
	var b strings.Builder
	for _, c := range r.Checks {
		word := map[Outcome]string{Pass: "ok", Fail: "FAILED", Unknown: "unknown"}[c.Outcome]
		message := ""
		if c.Message != "" {
			message = "  " + fmt.Sprintf("%q", c.Message)
			if printable(c.Message) {
				message = "  " + c.Message
			}
		}
		fmt.Fprintf(&b, "  %-8s%s%s\n", word, quoted(c.Name), message)
	}
	switch {
	case r.Outcome == Pass:
		p := r.Predicate
		fmt.Fprintf(&b, "verified: image %s %s, root hash %s, signed by %s\n", p.Name, p.Version, p.RootHash, r.Key)
	case r.Outcome == Fail:
		b.WriteString("NOT VERIFIED: the files differ from the signed statement\n")
	default:
		b.WriteString("NOT VERIFIED: some checks could not run\n")
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// printable reports whether a text from a file can be written to a terminal without quoting.
func printable(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r >= 0x7f })
}

func quoted(s string) string {
	if printable(s) {
		return s
	}
	return fmt.Sprintf("%q", s)
}

// WriteJSON writes a result as JSON.
func WriteJSON(w io.Writer, r *Result) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(r)
}
