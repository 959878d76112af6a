package resource

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
	"github.com/strongroom/strongroom/systemd"
)

// UnitDefinition requires that a unit consists of the files in the baseline, and of no others, and starts the given command. A drop-in can
// replace the command or add a condition, and systemd then starts the units that require it as if it had done its work.
type UnitDefinition struct {
	Unit    string `yaml:"unit" json:"unit"`       // the name of the service
	Command string `yaml:"command" json:"command"` // ExecStart=, to which a stated drop-in may add arguments
	// Files are the SHA-256 digests of the unit file and its drop-ins, by path. They are taken from the overlay when the baseline is compiled, with
	// the drop-ins of other controls.
	Files map[string]string `yaml:"files" json:"files,omitempty"`
	// Started requires that an image starts the unit at boot. It is set if the overlay has a link for that.
	Started bool `yaml:"started" json:"started,omitempty"`
}

func (u *UnitDefinition) Key() control.Key {
	return control.Key{Kind: "unit_definition", Name: u.Unit}
}

func (u *UnitDefinition) Validate() error {
	var r require
	r.that(unitName().MatchString(u.Unit) && strings.HasSuffix(u.Unit, ".service"), "unit %q is not a service", u.Unit)
	r.that(strings.HasPrefix(u.Command, "/"), "command %q does not begin with an absolute path", u.Command)
	for p, sum := range u.Files {
		r.that(absolute(p), "path %q is not an absolute, clean path", p)
		r.that(sha256Hex().MatchString(sum), "%s: %q is not 64 lower-case hex digits", p, sum)
	}
	return r.err()
}

// Render adds nothing: the unit's files belong to the overlay or to other controls.
func (u *UnitDefinition) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Complete implements control.Completer.
func (u *UnitDefinition) Complete(files []overlay.Fragment) control.Resource {
	complete := *u
	complete.Files = maps.Clone(u.Files)
	for _, f := range files {
		if path.Base(f.Path) == u.Unit && path.Ext(path.Dir(f.Path)) == ".wants" && f.Target != "/dev/null" {
			complete.Started = true
		}
		ours := path.Base(f.Path) == u.Unit || path.Base(path.Dir(f.Path)) == u.Unit+".d" && path.Ext(f.Path) == ".conf"
		if ours && f.Mode.IsRegular() && slices.Contains(unitfile.SearchPath, strings.TrimSuffix(path.Dir(f.Path), "/"+u.Unit+".d")) {
			if complete.Files == nil {
				complete.Files = map[string]string{}
			}
			complete.Files[f.Path] = digest.Bytes(f.Content)
		}
	}
	planned := unitfile.Planned(files)
	unit, err := unitfile.Load(planned, u.Unit)
	if err != nil || unit.State != unitfile.Loaded {
		return &complete // the bake reports an error; the unit file may come from a package
	}
	for _, p := range unit.DropIns { // also those for several units, such as service.d
		if content, err := planned.ReadFile(p); err == nil {
			if complete.Files == nil {
				complete.Files = map[string]string{}
			}
			complete.Files[p] = digest.Bytes(content)
		}
	}
	if command := commandInFiles(unit); strings.HasPrefix(command, u.Command+" ") && !strings.ContainsAny(command, `"'\%$;`) {
		complete.Command = command
	}
	return &complete
}

// commandInFiles returns the value of ExecStart=, or several with semicolons between them.
func commandInFiles(unit unitfile.Unit) string {
	var commands []string
	for _, s := range unit.Assignments("Service", "ExecStart") {
		if s.Value != "" {
			commands = append(commands, s.Value)
		}
	}
	return strings.Join(commands, "; ")
}

func (u *UnitDefinition) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	out := u.verifyContent(h)
	if stage.Runs() {
		return append(out, u.verifyLoaded(ctx, h)...)
	}
	if !atRest(h) {
		return out
	}
	o := onDisk(u.Key())
	unit, err := unitfile.Load(h, u.Unit)
	switch {
	case err != nil:
		o.unknown(u.Unit, u.Command, err)
	case unit.State != unitfile.Loaded:
		o.check(u.Unit, u.Command, unitState(unit), false)
	default:
		u.compare(o, u.Unit, unit.Fragment, unit.DropIns, commandInFiles(unit))
		// Without a default target nothing starts, which the kind units reports.
		if target, err := unitfile.Load(h, "default.target"); u.Started && (err != nil || target.State == unitfile.Loaded) {
			out = append(out, startsAtBoot(u.Key(), h, u.Unit)...)
		}
	}
	return append(out, o.out...)
}

// verifyContent compares the unit's files with those of the baseline.
func (u *UnitDefinition) verifyContent(h host.Host) []control.Observation {
	o := onDisk(u.Key())
	const want = "as in the baseline"
	var changed []string
	for _, p := range slices.Sorted(maps.Keys(u.Files)) {
		content, err := h.ReadFile(p)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			changed = append(changed, p+" is absent")
		case err != nil:
			o.unknown(p, want, err)
		case digest.Bytes(content) != u.Files[p] && !packaged(p, content):
			changed = append(changed, p+" has been changed")
		}
	}
	o.check("files of "+u.Unit, want, joined(changed, want), len(changed) == 0)
	return o.out
}

// packaged reports whether a file is a unit of hostcheck as the package of this very program contains it. An upgrade of the package replaces these
// files on a host whose stored baseline has the digests of the former ones.
func packaged(p string, content []byte) bool {
	if ours, _ := path.Match("/usr/lib/systemd/system/hostcheck*.service", p); !ours {
		return false
	}
	shipped, err := systemd.Files.ReadFile(p[1:])
	return err == nil && bytes.Equal(shipped, content)
}

// verifyLoaded checks what systemd has loaded.
func (u *UnitDefinition) verifyLoaded(ctx context.Context, h host.Host) []control.Observation {
	o := effective(u.Key())
	source := "org.freedesktop.systemd1 " + u.Unit
	unit, err := host.PartOfUnit(ctx, h, u.Unit, host.Property{Interface: "Service", Name: "ExecStart"},
		host.Property{Interface: "Unit", Name: "FragmentPath"}, host.Property{Interface: "Unit", Name: "DropInPaths"})
	if err != nil {
		o.unknown(source, u.Command, err)
		return o.out
	}
	if unit.LoadState != "loaded" {
		o.check(source, u.Command, "unit "+unit.LoadState, false)
		return o.out
	}
	commands, err := commandsOf(unit.Properties["ExecStart"])
	if err != nil {
		o.unknown(source+" ExecStart", u.Command, err)
		return o.out
	}
	u.compare(o, source, merged(unit.Properties["FragmentPath"]), strings.Fields(merged(unit.Properties["DropInPaths"])), strings.Join(commands, "; "))
	return o.out
}

// merged returns paths as they are with merged /usr; systemd names /lib where it was built for a separate one.
func merged(paths string) string {
	return strings.ReplaceAll(" "+paths, " /lib/", " /usr/lib/")[1:]
}

// commandsOf returns the command lines of a property such as ExecStart.
func commandsOf(property string) ([]string, error) {
	var commands [][]json.RawMessage // path, arguments, and the state of the last run
	if err := json.Unmarshal([]byte(property), &commands); err != nil {
		return nil, fmt.Errorf("unexpected value: %w", err)
	}
	lines := make([]string, len(commands))
	for i, c := range commands {
		var program string
		var arguments []string
		if len(c) < 2 || json.Unmarshal(c[0], &program) != nil || json.Unmarshal(c[1], &arguments) != nil {
			return nil, errors.New("unexpected value")
		}
		if lines[i] = strings.Join(arguments, " "); len(arguments) == 0 || arguments[0] != program {
			lines[i] = program + " as " + lines[i]
		}
	}
	return lines, nil
}

// compare checks the files and the command of a unit.
func (u *UnitDefinition) compare(o *observe, source, fragment string, dropIns []string, command string) {
	o.equal(source+" ExecStart", u.Command, command)
	if len(u.Files) == 0 {
		return
	}
	const want = "only files of the baseline"
	others := slices.DeleteFunc(append([]string{fragment}, dropIns...), func(p string) bool { return u.Files[p] != "" })
	for _, p := range slices.Sorted(maps.Keys(u.Files)) {
		if p != fragment && !slices.Contains(dropIns, p) {
			others = append(others, p+" is not in effect")
		}
	}
	o.check(source+" FragmentPath DropInPaths", want, joined(others, want), len(others) == 0)
}
