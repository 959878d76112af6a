// Package unitfile loads systemd units from the files of an image as systemd will load them on the node: the fragment of highest priority,
// masks, aliases, templates, and the drop-ins of all directories that apply. It reads only what is part of the image, so not /run, where
// generators write and `systemctl edit --runtime` does.
package unitfile

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// SearchPath lists the directories of unit files in an image, by priority (systemd.unit(5), "System Unit Search Path").
var SearchPath = []string{
	"/etc/systemd/system.control", // systemctl set-property
	"/etc/systemd/system",         // systemctl edit, enable and mask
	"/etc/systemd/system.attached",
	"/usr/local/lib/systemd/system",
	"/usr/lib/systemd/system",
}

// LoadState of a unit, as systemd names it.
type LoadState string

const (
	Loaded   LoadState = "loaded"
	Masked   LoadState = "masked"
	NotFound LoadState = "not-found"
)

// Unit is what systemd will load for a name.
type Unit struct {
	ID       string // the name behind an alias
	State    LoadState
	Fragment string   // path of the unit file, or of the link that masks it
	DropIns  []string // paths, in the order in which they are read
	Settings []Setting
	Wants    []string // units in .wants directories
	Requires []string // units in .requires directories
	Upholds  []string // units in .upholds directories
}

// Load returns a unit. An error means that a file could not be read or that systemd would refuse it.
func Load(h host.Host, name string) (Unit, error) {
	index := host.Derive(h, "unit files", newIndex)
	if index.err != nil {
		return Unit{}, index.err
	}
	id, fragment, found := index.resolve(name)
	u := Unit{ID: id, Fragment: fragment, State: Loaded}
	if !found {
		u.State = NotFound
		return u, nil
	}
	masked, err := null(h, fragment)
	if err != nil {
		return u, err
	}
	if masked {
		u.State = Masked
		return u, nil
	}
	names := index.names(name, id)
	if u.DropIns, err = filesByName(h, index.directories(names, ".d"), ".conf"); err != nil {
		return u, err
	}
	if u.Settings, err = ReadSettings(h, slices.Concat([]string{fragment}, u.DropIns)); err != nil {
		return u, err
	}
	if u.Wants, err = index.linked(h, names, ".wants"); err != nil {
		return u, err
	}
	if u.Requires, err = index.linked(h, names, ".requires"); err != nil {
		return u, err
	}
	u.Upholds, err = index.linked(h, names, ".upholds")
	return u, err
}

// ReadSettings returns the settings of several files. Masked drop-ins, which systemd lists with the others, have none.
func ReadSettings(h host.Host, files []string) ([]Setting, error) {
	var out []Setting
	for _, p := range files {
		if masked, err := null(h, p); err != nil {
			return nil, err
		} else if masked {
			continue
		}
		content, err := h.ReadFile(p)
		if err != nil {
			return nil, err
		}
		settings, err := Parse(p, string(content))
		if err != nil {
			return nil, err
		}
		out = append(out, settings...)
	}
	return out, nil
}

// null reports whether a file masks what has its name: a link to /dev/null, which a root tree need not contain, or an empty file.
func null(h host.Host, p string) (bool, error) {
	info, err := h.Lstat(p)
	if err != nil {
		return false, err
	}
	if info.Target == "/dev/null" {
		return true, nil
	}
	if info, err = h.Stat(p); err != nil {
		return false, err
	}
	return info.Mode.IsRegular() && info.Size == 0, nil
}

// index maps the names of unit files.
type index struct {
	targets map[string]string   // name → path of its file, or the name that it is an alias of
	aliases map[string][]string // name → its aliases
	dirs    map[string]bool     // existing directories of drop-ins and dependencies
	err     error
}

var suffixes = []string{".service", ".socket", ".target", ".timer", ".path", ".mount", ".automount", ".swap", ".slice", ".scope", ".device"}

func isUnit(name string) bool {
	return slices.ContainsFunc(suffixes, func(s string) bool { return strings.HasSuffix(name, s) && len(name) > len(s) })
}

func newIndex(h host.Host) *index {
	x := &index{targets: map[string]string{}, aliases: map[string][]string{}, dirs: map[string]bool{}}
	for _, dir := range SearchPath {
		names, err := h.ReadDir(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			x.err = err
			return x
		}
		for _, name := range names {
			if !isUnit(name) {
				x.dirs[path.Join(dir, name)] = true
				continue
			}
			if _, taken := x.targets[name]; taken {
				continue
			}
			info, err := h.Lstat(path.Join(dir, name))
			if err != nil {
				x.err = err
				return x
			}
			if target, ok := destination(dir, name, info); ok {
				x.targets[name] = target
			}
		}
	}
	for name := range x.targets {
		if id, _, found := x.resolve(name); found && id != name {
			x.aliases[id] = append(x.aliases[id], name)
		}
	}
	return x
}

// destination returns the path of a unit file, or the name of another unit for an alias. systemd ignores an alias for itself or for a unit of
// another type.
func destination(dir, name string, info host.FileInfo) (string, bool) {
	at := path.Join(dir, name)
	if info.Mode&fs.ModeSymlink == 0 {
		return at, info.Mode.IsRegular()
	}
	target := info.Target
	if !path.IsAbs(target) {
		target = path.Join(dir, target)
	}
	target = path.Clean(target)
	if rest, ok := strings.CutPrefix(target, "/lib/"); ok {
		target = "/usr/lib/" + rest // merged /usr
	}
	if !slices.Contains(SearchPath, path.Dir(target)) {
		return at, true // a mask, or a file elsewhere that has been linked
	}
	alias := path.Base(target)
	return alias, alias != name && path.Ext(alias) == path.Ext(name)
}

// maxAliases is systemd's limit for aliases of aliases.
const maxAliases = 8

// resolve follows aliases to a file. An instance without a file of its own has that of its template.
func (x *index) resolve(name string) (id, file string, found bool) {
	id = name
	for range maxAliases {
		target, ok := x.targets[id]
		if !ok {
			if target, ok = x.targets[template(id)]; !ok {
				return name, "", false
			}
			if !path.IsAbs(target) {
				target = instance(target, id)
			}
		}
		if path.IsAbs(target) {
			return id, target, true
		}
		id = target
	}
	return name, "", false
}

// names lists all names of a unit; drop-ins for any of them apply.
func (x *index) names(name, id string) []string {
	out := []string{id}
	for _, alias := range slices.Sorted(slices.Values(slices.Concat([]string{name}, x.aliases[id]))) {
		if !slices.Contains(out, alias) {
			out = append(out, alias)
		}
	}
	if t := template(id); t != "" {
		for _, alias := range x.aliases[t] {
			out = append(out, instance(alias, id))
		}
	}
	return out
}

// directories lists the existing directories NAME.d (or .wants, …) of a unit, the most specific first: of the unit, its template, its prefixes
// ("foo-.service.d" for foo-bar.service), and of all units of its type ("service.d").
func (x *index) directories(names []string, suffix string) []string {
	var out []string
	add := func(name string) {
		for _, dir := range SearchPath {
			if p := path.Join(dir, name+suffix); x.dirs[p] && !slices.Contains(out, p) {
				out = append(out, p)
			}
		}
	}
	for _, name := range names {
		for name != "" {
			add(name)
			if t := template(name); t != "" {
				add(t)
			}
			name = shorter(name)
		}
	}
	add(strings.TrimPrefix(path.Ext(names[0]), "."))
	return out
}

// filesByName lists the files in directories by name. A file replaces those of the same name in later directories.
func filesByName(h host.Host, dirs []string, ending string) ([]string, error) {
	chosen := map[string]string{}
	for _, dir := range dirs {
		entries, err := h.ReadDir(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue // a link to nowhere
		}
		if err != nil {
			return nil, err
		}
		for _, name := range entries {
			if _, taken := chosen[name]; !taken && strings.HasSuffix(name, ending) {
				chosen[name] = path.Join(dir, name)
			}
		}
	}
	var out []string
	for _, name := range slices.Sorted(maps.Keys(chosen)) {
		out = append(out, chosen[name])
	}
	return out, nil
}

// linked lists the units in the .wants or .requires directories of a unit.
func (x *index) linked(h host.Host, names []string, suffix string) ([]string, error) {
	files, err := filesByName(h, x.directories(names, suffix), "")
	var out []string
	for _, p := range files {
		masked, err := null(h, p)
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // a dependency counts by its name, also if the link leads nowhere
			return nil, err
		}
		if name := path.Base(p); isUnit(name) && !masked {
			out = append(out, name)
		}
	}
	return out, err
}

// template returns the template of an instance ("foo@.service" for "foo@bar.service"), or "".
func template(name string) string {
	prefix, rest, ok := strings.Cut(name, "@")
	if ext := path.Ext(name); ok && rest != ext {
		return prefix + "@" + ext
	}
	return ""
}

// instance returns the instance of a template that has the instance name of another unit.
func instance(t, of string) string {
	_, name, _ := strings.Cut(strings.TrimSuffix(of, path.Ext(of)), "@")
	if prefix, rest, ok := strings.Cut(t, "@"); ok && rest == path.Ext(t) {
		return prefix + "@" + name + rest
	}
	return t
}

// shorter removes the last word of a name: "foo-.service" for "foo-bar.service", then "".
func shorter(name string) string {
	ext := path.Ext(name)
	prefix, rest, templated := strings.Cut(strings.TrimSuffix(name, ext), "@")
	dash := strings.LastIndex(strings.TrimSuffix(prefix, "-"), "-")
	if dash <= 0 {
		return ""
	}
	if templated {
		rest = "@" + rest
	}
	return prefix[:dash+1] + rest + ext
}

// Place is the position of a setting, for messages.
func (s Setting) Place() string { return fmt.Sprintf("%s:%d", s.File, s.Line) }
