package resource

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// WriteProtected is a path that only root can change or replace. The file or directory itself, and all directories and links on its path,
// must belong to root and must not be writable by others: write permission for a parent directory is enough to replace a file.
type WriteProtected struct {
	Path string `yaml:"path" json:"path"` // the absolute path
	// Below applies the same requirement to everything in the directory, recursively.
	Below bool `yaml:"below" json:"below,omitempty"`
	// Runtime marks a path that exists only on a running node (below /run), not in an image.
	Runtime bool `yaml:"runtime" json:"runtime,omitempty"`
	// Optional accepts a missing path if only root can create it.
	Optional bool `yaml:"optional" json:"optional,omitempty"`
}

func (w *WriteProtected) Key() control.Key {
	return control.Key{Kind: "write_protected", Name: w.Path}
}

func (w *WriteProtected) Validate() error {
	var r require
	r.that(absolute(w.Path), "path %q is not an absolute, clean path", w.Path)
	return r.err()
}

func (w *WriteProtected) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

const rootOnly = "owned by root, not writable by others"

func (w *WriteProtected) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	o := onDisk(w.Key())
	if w.Runtime {
		if !stage.Runs() {
			return nil
		}
		o = effective(w.Key())
	}
	at, ok := w.verifyPath(o, h)
	if ok && w.Below {
		w.verifyBelow(o, h, at)
	}
	if ok && len(o.out) == 0 {
		o.check(w.Path, rootOnly, rootOnly, true)
	}
	return o.out
}

// maxLinks is the kernel's MAXSYMLINKS.
const maxLinks = 40

// verifyPath resolves the path as the kernel does, and checks all directories and links on it. It returns the resolved path, and whether
// it exists.
func (w *WriteProtected) verifyPath(o *observe, h host.Host) (string, bool) {
	at, rest := "/", pathElements(w.Path)
	seen := map[string]bool{}
	check := func(p string, info host.FileInfo) {
		if !seen[p] {
			seen[p] = true
			onPath := len(rest) > 0
			if !onlyRootWrites(info) && !(onPath && stickyRoot(info)) {
				o.check(p, rootOnly, describe(info.Mode, int(info.UID), int(info.GID)), false)
			}
		}
	}
	info, err := h.Lstat(at)
	if err != nil {
		o.missing(at, rootOnly, err)
		return "", false
	}
	check(at, info)
	for links := 0; len(rest) > 0; {
		next := path.Join(at, rest[0])
		rest = rest[1:]
		info, err := h.Lstat(next)
		if err != nil {
			if w.Optional && errors.Is(err, fs.ErrNotExist) {
				if len(o.out) == 0 {
					o.check(w.Path, rootOnly, "absent", true)
				}
				return "", false
			}
			o.missing(next, rootOnly, err)
			return "", false
		}
		check(next, info)
		if info.Mode&fs.ModeSymlink == 0 {
			at = next
			continue
		}
		if links++; links > maxLinks {
			o.unknown(next, rootOnly, fmt.Errorf("more than %d symbolic links", maxLinks))
			return "", false
		}
		if path.IsAbs(info.Target) {
			at = "/"
		}
		rest = append(pathElements(info.Target), rest...)
	}
	return at, true
}

// pathElements splits a path; a link to "/" has none.
func pathElements(p string) []string {
	return strings.FieldsFunc(p, func(r rune) bool { return r == '/' })
}

// verifyBelow checks the contents of a directory. For links it checks the link itself, not its target.
func (w *WriteProtected) verifyBelow(o *observe, h host.Host, dir string) {
	names, err := entries(h, dir)
	if err != nil {
		o.unknown(dir, rootOnly, err)
		return
	}
	for _, n := range names {
		p := path.Join(dir, n)
		info, err := h.Lstat(p)
		if err != nil {
			o.missing(p, rootOnly, err)
			continue
		}
		if !onlyRootWrites(info) {
			o.check(p, rootOnly, describe(info.Mode, int(info.UID), int(info.GID)), false)
		}
		if info.Mode.IsDir() {
			w.verifyBelow(o, h, p)
		}
	}
}

// entries lists a directory. It rejects names such as ".." or with a slash, which no file system returns, because they could make a
// recursive walk endless.
func entries(h host.Host, dir string) ([]string, error) {
	names, err := h.ReadDir(dir)
	for _, n := range names {
		if n == "" || n == "." || n == ".." || strings.Contains(n, "/") {
			return nil, fmt.Errorf("%s: invalid file name %q", dir, n)
		}
	}
	return names, err
}

// onlyRootWrites reports whether root owns a file, and neither group nor others can write to it. If a POSIX ACL grants write permission to
// another account, the group bits contain the mask of the ACL and show it. The permission bits of links have no effect.
func onlyRootWrites(info host.FileInfo) bool {
	return info.UID == 0 && (info.Mode&fs.ModeSymlink != 0 || info.Mode.Perm()&0o022 == 0)
}

// stickyRoot reports whether a directory is root's and sticky. Such a directory may be world-writable, because only the owner of a
// file in it can rename or remove the file.
func stickyRoot(info host.FileInfo) bool {
	return info.UID == 0 && info.Mode.IsDir() && info.Mode&fs.ModeSticky != 0
}
