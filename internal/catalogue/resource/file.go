package resource

import (
	"context"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// File is a file with its content, mode and owner. Without content, only mode and owner are checked, for a file that comes from a
// package or another source.
type File struct {
	Path    string `yaml:"path" json:"path"`                 // the absolute path
	Mode    string `yaml:"mode" json:"mode"`                 // the mode in octal, such as "0644"
	UID     int    `yaml:"uid" json:"uid"`                   // the owner's numeric ID in the image
	GID     int    `yaml:"gid" json:"gid"`                   // the group's numeric ID in the image
	Content string `yaml:"content" json:"content,omitempty"` // the content, which is written unchanged
	Target  string `yaml:"target" json:"target,omitempty"`   // if set, the file is a symbolic link to this target
	// Runtime marks a file that exists only on a running node (below /run), not in an image.
	Runtime bool `yaml:"runtime" json:"runtime,omitempty"`
}

func (f *File) Key() control.Key { return control.Key{Kind: "file", Name: f.Path} }

func (f *File) Validate() error {
	var r require
	r.that(absolute(f.Path), "path %q is not an absolute, clean path", f.Path)
	if f.Target == "" {
		_, err := f.mode()
		r.that(err == nil, "mode %q is not an octal number up to 0777 (such as 0644)", f.Mode)
	}
	r.that(f.UID >= 0 && f.GID >= 0, "uid %d or gid %d is negative", f.UID, f.GID)
	r.that(f.Content == "" || f.Target == "", "content and target cannot be combined")
	r.that(!f.Runtime || f.Content == "" && f.Target == "", "runtime cannot be combined with content or target")
	return r.err()
}

func (f *File) mode() (fs.FileMode, error) {
	m, err := strconv.ParseUint(f.Mode, 8, 9) // without setuid, setgid and sticky
	return fs.FileMode(m), err
}

func (f *File) Render(control.Profile) ([]overlay.Fragment, error) {
	switch {
	case f.Target != "":
		return []overlay.Fragment{overlay.Symlink(f.Path, f.Target)}, nil
	case f.Content != "":
		mode, err := f.mode()
		if err != nil {
			return nil, err
		}
		return []overlay.Fragment{{Path: f.Path, Mode: mode, UID: f.UID, GID: f.GID, Content: []byte(f.Content)}}, nil
	}
	return nil, nil
}

// Verify checks mode and owner. WriteProtected checks who can replace the file.
func (f *File) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	o := onDisk(f.Key())
	if f.Runtime {
		if !stage.Runs() {
			return nil
		}
		o = effective(f.Key())
	}
	if f.Target != "" {
		return nil // package check compares the link
	}
	mode, err := f.mode()
	if err != nil {
		o.unknown(f.Path, "mode "+f.Mode, err)
		return o.out
	}
	want := describe(mode, f.UID, f.GID)
	info, err := h.Stat(f.Path)
	if err != nil {
		o.missing(f.Path, want, err)
		return o.out
	}
	o.equal(f.Path, want, describe(info.Mode, int(info.UID), int(info.GID)))
	return o.out
}

func describe(mode fs.FileMode, uid, gid int) string {
	var special []string
	if mode&fs.ModeSetuid != 0 {
		special = append(special, "setuid")
	}
	if mode&fs.ModeSetgid != 0 {
		special = append(special, "setgid")
	}
	if mode&fs.ModeSticky != 0 {
		special = append(special, "sticky")
	}
	s := fmt.Sprintf("%04o uid %d gid %d", mode.Perm(), uid, gid)
	return strings.Join(append([]string{s}, special...), " ")
}
