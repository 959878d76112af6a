package unitfile

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Planned returns the files of an overlay, sorted by path, as a host for the functions of this package. They then show what a baseline states about
// a unit, by the rules that apply on the node. The host has only the methods that those functions call.
func Planned(files []overlay.Fragment) host.Host { return planned{files: files} }

type planned struct {
	host.Host
	files []overlay.Fragment
}

// from returns the files whose paths sort at or after p.
func (h planned) from(p string) []overlay.Fragment {
	at, _ := slices.BinarySearchFunc(h.files, p, func(f overlay.Fragment, p string) int { return strings.Compare(f.Path, p) })
	return h.files[at:]
}

// find returns a file after following at most links symbolic links.
func (h planned) find(p string, links int) (overlay.Fragment, error) {
	rest := h.from(p)
	if len(rest) == 0 || rest[0].Path != p {
		return overlay.Fragment{}, &fs.PathError{Op: "open", Path: p, Err: fs.ErrNotExist}
	}
	f := rest[0]
	switch {
	case f.Target == "" || links == 0:
		return f, nil
	case path.IsAbs(f.Target):
		return h.find(path.Clean(f.Target), links-1)
	}
	return h.find(path.Join(path.Dir(p), f.Target), links-1)
}

func (h planned) info(p string, links int) (host.FileInfo, error) {
	f, err := h.find(p, links)
	return host.FileInfo{Mode: f.Mode, Size: int64(len(f.Content)), Target: f.Target}, err
}

func (h planned) Lstat(p string) (host.FileInfo, error) { return h.info(p, 0) }

func (h planned) Stat(p string) (host.FileInfo, error) { return h.info(p, maxAliases) }

func (h planned) ReadFile(p string) ([]byte, error) {
	f, err := h.find(p, maxAliases)
	return f.Content, err
}

// ReadDir returns no names for a directory that does not exist.
func (h planned) ReadDir(dir string) ([]string, error) {
	var names []string
	for _, f := range h.from(dir + "/") {
		below, ok := strings.CutPrefix(f.Path, dir+"/")
		if !ok {
			break
		}
		name, _, _ := strings.Cut(below, "/")
		names = append(names, name)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
