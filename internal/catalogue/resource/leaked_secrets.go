package resource

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// LeakedSecrets searches directories in which builds and users may have left secrets. Keys and tokens are recognised by their format in
// all files, and in some files also by the name of a variable (DB_PASSWORD=…). All home directories are searched too. The report
// contains paths and types of secrets, never their values. The search runs once, when the image is baked. Compressed files are not
// searched, and if there are more files or bytes than the limits, the result is unknown. Files that the shutdown at the end of a
// build removes count as well, because their blocks remain readable on the disk.
type LeakedSecrets struct {
	Places     []string `yaml:"places" json:"places"`                               // directories to search recursively
	PassedOver []string `yaml:"passed_over,omitempty" json:"passed_over,omitempty"` // files and directories to skip
	Allowed    []string `yaml:"allowed,omitempty" json:"allowed,omitempty"`         // files that may contain secrets
	Before     string   `yaml:"before,omitempty" json:"before,omitempty"`           // directory with the files that the simulated shutdown has removed, each at its original path
	Named      []string `yaml:"named" json:"named"`                                 // patterns of files that are searched for variable names: an absolute path, or a file name without a slash
	// The accepted findings, each with `path`, `kind` and `reason`. The blocks `allow_leak` of a template set them.
	Allow []secrets.Allowance `yaml:"allow,omitempty" json:"allow,omitempty"`
}

// The limits of the search, about ten times the size of a node.
const (
	mostLeakFiles = 200_000
	mostLeakBytes = 2 << 30
)

func (l *LeakedSecrets) Key() control.Key { return control.Key{Kind: "leaked_secrets", Name: "none"} }

func (l *LeakedSecrets) Validate() error {
	var r require
	r.that(len(l.Places) > 0, "places is empty")
	r.that(l.Before == "" || absolute(l.Before) && l.Before != "/", "before %q is not an absolute, clean path", l.Before)
	for _, p := range slices.Concat(l.Places, l.PassedOver, l.Allowed) {
		r.that(absolute(p) && p != "/", "path %q is not an absolute, clean path", p)
	}
	for _, p := range l.Named {
		_, err := path.Match(p, "")
		r.that(err == nil && (absolute(p) || p != "" && !strings.Contains(p, "/")), "named %q is not a valid pattern for an absolute path or a file name", p)
	}
	for _, a := range l.Allow {
		err := a.Validate()
		r.that(err == nil, "allow: %v", err)
	}
	return r.err()
}

func (l *LeakedSecrets) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (l *LeakedSecrets) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	o := onDisk(l.Key())
	const want = "no keys, tokens or passwords"
	source := strings.Join(l.Places, ":")
	if stage.Runs() {
		o.add(source, want, CheckedAtBake, control.NotApplicable, nil)
		return o.out
	}
	w := leakWalk{LeakedSecrets: l, h: h}
	homes, err := homesOf(h)
	if err != nil {
		o.unknown("/etc/passwd", want, err)
	}
	places := map[string]bool{}
	for _, p := range l.Places {
		places[p] = true
	}
	for _, home := range homes {
		if !ofTheSystem(home) {
			places[home] = true
		}
	}
	for _, p := range slices.Sorted(maps.Keys(places)) {
		if !w.below(p, places) {
			w.visit(ctx, p)
		}
	}
	if l.Before != "" {
		w.visit(ctx, l.Before)
	}
	for i, err := range w.errs {
		if i == maxNamed {
			break
		}
		o.unknown(source, want, err)
	}
	o.check(source, want, joined(w.found, fmt.Sprintf("none found in %d files", w.files)), len(w.found) == 0)
	return o.out
}

// ofTheSystem reports whether a home directory of a system account is a system directory, such as /bin or /. Its files come from
// packages.
func ofTheSystem(home string) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(home, "/"), "/")
	return slices.Contains([]string{"", "bin", "boot", "dev", "lib", "proc", "run", "sbin", "sys", "usr"}, first)
}

type leakWalk struct {
	*LeakedSecrets
	h     host.Host
	files int
	bytes int64
	found []string
	errs  []error
	ended bool // a limit was reached
}

// below reports whether a directory is inside another one that is searched.
func (w *leakWalk) below(p string, places map[string]bool) bool {
	for dir := path.Dir(p); dir != "/"; dir = path.Dir(dir) {
		if places[dir] {
			return true
		}
	}
	return false
}

func (w *leakWalk) visit(ctx context.Context, p string) {
	if w.ended || slices.Contains(w.PassedOver, p) {
		return
	}
	if err := ctx.Err(); errors.Is(err, context.Canceled) { // A control gets more time while it makes progress.
		w.end(err)
		return
	}
	info, err := w.h.Lstat(p)
	switch {
	case absentIn(err):
	case err != nil:
		w.errs = append(w.errs, err)
	case info.Mode.IsDir():
		names, err := entries(w.h, p)
		if err != nil && !absentIn(err) {
			w.errs = append(w.errs, err)
		}
		for _, n := range names {
			w.visit(ctx, path.Join(p, n))
		}
	case info.Mode.IsRegular() && info.Size > 0:
		w.look(p, info.Size)
	}
}

func (w *leakWalk) end(why error) {
	w.errs = append(w.errs, why)
	w.ended = true
}

// absentIn reports whether a file does not exist, or was deleted during the search.
func absentIn(err error) bool { return err != nil && errors.Is(err, fs.ErrNotExist) }

// look searches a file. It ends the search if a limit is reached.
func (w *leakWalk) look(p string, size int64) {
	w.files++
	w.bytes += size
	if w.files > mostLeakFiles || w.bytes > mostLeakBytes {
		w.end(fmt.Errorf("more than %d files or %d MiB: search incomplete", mostLeakFiles, mostLeakBytes>>20))
		return
	}
	found, err := w.h.Secrets(p)
	if err != nil {
		if !absentIn(err) {
			w.errs = append(w.errs, err)
		}
		return
	}
	where := ""
	if was, ok := strings.CutPrefix(p, w.Before+"/"); ok && w.Before != "" {
		p, where = "/"+was, " (deleted by the shutdown, but still readable on the disk)"
	}
	if slices.Contains(w.Allowed, p) {
		return
	}
	report := func(what, kind string) {
		if !slices.ContainsFunc(w.Allow, func(a secrets.Allowance) bool { return a.Covers(p, kind) }) {
			w.found = append(w.found, what+" in "+p+where+" ("+kind+")")
		}
	}
	for _, what := range found.Shapes {
		report(what, secrets.KindOf(what))
	}
	if len(found.Names) > 0 && w.namesCount(p) {
		report("value of "+strings.Join(found.Names, ", "), secrets.NamedKind)
	}
}

// namesCount reports whether a file is searched for variable names.
func (w *leakWalk) namesCount(p string) bool {
	return slices.ContainsFunc(w.Named, func(pattern string) bool {
		subject := p
		if !path.IsAbs(pattern) {
			subject = path.Base(p)
		}
		matched, _ := path.Match(pattern, subject)
		return matched
	})
}
