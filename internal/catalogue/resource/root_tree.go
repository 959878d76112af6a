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
)

// RootTree is a rule for all files of the image. They are checked once, when the image is baked. In the immutable
// layout, the result still applies on a node, because the root is read-only and verified (root-verity). On an installed
// machine, it describes the state after the build.
type RootTree struct {
	Forbid string `yaml:"forbid" json:"forbid"` // "set-id", "capability", "writable-by-all", "owned-by-nobody", "owned-by-service" or "special"
}

// rootTreeFaults maps each rule to its description.
var rootTreeFaults = map[string]string{
	"set-id":           "no set-user-ID or set-group-ID files",
	"capability":       "no file capabilities",
	"writable-by-all":  "no world-writable files, or directories without the sticky bit",
	"owned-by-nobody":  "owner and group exist for all files",
	"owned-by-service": "all files owned by root",
	"special":          "no devices, FIFOs or sockets",
}

func (r *RootTree) Key() control.Key { return control.Key{Kind: "root_tree", Name: r.Forbid} }

func (r *RootTree) Validate() error {
	var req require
	req.that(rootTreeFaults[r.Forbid] != "", "forbid %q is not one of %s", r.Forbid, strings.Join(slices.Sorted(maps.Keys(rootTreeFaults)), ", "))
	return req.err()
}

func (r *RootTree) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (r *RootTree) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	o := onDisk(r.Key())
	want := rootTreeFaults[r.Forbid]
	if stage.Runs() {
		o.add("/", want, CheckedAtBake, control.NotApplicable, nil)
		return o.out
	}
	walk := host.Derive(h, "root tree", walkRootTree)
	for i, err := range walk.errs {
		if i == maxNamed {
			break // the result is unknown anyway
		}
		o.unknown("/", want, err)
	}
	o.none("/", want, joined(walk.faults[r.Forbid], ""))
	return o.out
}

type treeWalk struct {
	h      host.Host
	users  map[uint32]bool
	groups map[uint32]bool
	faults map[string][]string
	errs   []error
}

// runtimeDirs are populated by the running system and are not part of the image.
var runtimeDirs = []string{"/dev", "/proc", "/run", "/sys", "/tmp"}

func walkRootTree(h host.Host) *treeWalk {
	w := &treeWalk{h: h, faults: map[string][]string{}}
	var err error
	if w.users, err = idsOf(h, "/etc/passwd", 7); err != nil {
		w.errs = append(w.errs, err)
	}
	if w.groups, err = idsOf(h, "/etc/group", 4); err != nil {
		w.errs = append(w.errs, err)
	}
	w.visit("/")
	return w
}

// idsOf returns the user or group IDs of an account database.
func idsOf(h host.Host, file string, fields int) (map[uint32]bool, error) {
	content, err := h.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("check file owners: %w", err)
	}
	lines, err := parseColonFile(string(content), fields)
	if err != nil {
		return nil, fmt.Errorf("check file owners: %s: %w", file, err)
	}
	ids := map[uint32]bool{}
	for _, f := range lines {
		ids[userID(f[2])] = true
	}
	return ids, nil
}

func (w *treeWalk) visit(p string) {
	info, err := w.h.Lstat(p)
	if err != nil {
		w.errs = append(w.errs, err)
		return
	}
	w.check(p, info)
	if !info.Mode.IsDir() || slices.Contains(runtimeDirs, p) {
		return
	}
	names, err := entries(w.h, p)
	if err != nil {
		w.errs = append(w.errs, err)
		return
	}
	for _, n := range names {
		w.visit(path.Join(p, n))
	}
}

func (w *treeWalk) check(p string, info host.FileInfo) {
	found := func(fault string, is bool) {
		if is {
			w.faults[fault] = append(w.faults[fault], p)
		}
	}
	regular, directory := info.Mode.IsRegular(), info.Mode.IsDir()
	// On a directory, set-group-ID only makes new files inherit its group.
	found("set-id", !directory && info.Mode&(fs.ModeSetuid|fs.ModeSetgid) != 0)
	found("writable-by-all", info.Mode.Perm()&0o002 != 0 && (regular || directory && info.Mode&fs.ModeSticky == 0))
	found("owned-by-nobody", w.users != nil && !w.users[info.UID] || w.groups != nil && !w.groups[info.GID])
	found("owned-by-service", info.UID != 0)
	found("special", !regular && !directory && info.Mode&fs.ModeSymlink == 0)
	if !regular {
		return
	}
	capability, err := w.h.FileCapability(p)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.errs = append(w.errs, err)
	}
	found("capability", capability != "")
}
