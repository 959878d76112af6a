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

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
)

// Plugins is the complete list of the programs that a service may start. The directory must contain these files and no
// others. In an image, their digests are checked. On a node, every process of the service beside its main process must
// run one of them, with its digest. The gate does not read the files, because they are large.
type Plugins struct {
	Unit      string `yaml:"unit" json:"unit"`           // the name of the service
	Directory string `yaml:"directory" json:"directory"` // the absolute path of the plugin directory
	// Baked lists the plugins, each as TYPE:NAME:VERSION:COMMAND:SHA256. COMMAND is the name of the file.
	Baked []string `yaml:"baked" json:"baked"`
	// Also lists the names of further files that may be in the directory and may run, with any digest.
	Also []string `yaml:"also" json:"also,omitempty"`
}

func (p *Plugins) Key() control.Key { return control.Key{Kind: "plugins", Name: p.Unit} }

func (p *Plugins) Validate() error {
	var r require
	r.that(strings.HasSuffix(p.Unit, ".service"), "unit %q is not a service", p.Unit)
	r.that(absolute(p.Directory), "directory %q is not an absolute, clean path", p.Directory)
	_, err := p.Digests()
	r.that(err == nil, "baked: %s", hints.Render(err))
	return r.err()
}

// Digests returns the SHA-256 of each plugin by its path.
func (p *Plugins) Digests() (map[string]string, error) {
	list, err := plugins.Parse(strings.Join(p.Baked, " "))
	digests := map[string]string{}
	for _, plugin := range list {
		digests[path.Join(p.Directory, plugin.Command)] = plugin.SHA256
	}
	return digests, err
}

// Render adds nothing: the plugins are installed when the image is baked.
func (p *Plugins) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (p *Plugins) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	digests, _ := p.Digests() // validated
	out := p.verifyFiles(h, digests, !stage.Runs() && atRest(h))
	if stage >= control.StageRun {
		out = append(out, p.verifyProcesses(ctx, h, digests)...)
	}
	return out
}

func (p *Plugins) tolerates(file string) bool {
	return path.Dir(file) == p.Directory && slices.Contains(p.Also, path.Base(file))
}

func (p *Plugins) verifyFiles(h host.Host, digests map[string]string, hash bool) []control.Observation {
	o := onDisk(p.Key())
	for _, file := range slices.Sorted(maps.Keys(digests)) {
		// The server reads a plugin to compare its digest before it starts it.
		want := describe(0o755, 0, 0)
		info, err := h.Lstat(file)
		if err != nil {
			o.missing(file, want, err)
			continue
		}
		if !info.Mode.IsRegular() {
			o.check(file, want, "not a regular file", false)
			continue
		}
		o.equal(file, want, describe(info.Mode, int(info.UID), int(info.GID)))
		if !hash {
			continue
		}
		if sum, err := h.Digest(file); err != nil {
			o.missing(file+" SHA-256", digests[file], err)
		} else {
			o.equal(file+" SHA-256", digests[file], sum)
		}
	}
	const want = "no files except the baked plugins"
	names, err := entries(h, p.Directory)
	if err != nil {
		o.missing(p.Directory, want, err)
		return o.out
	}
	others := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		file := path.Join(p.Directory, name)
		return digests[file] != "" || p.tolerates(file)
	})
	o.none(p.Directory, want, joined(others, ""))
	return o.out
}

func (p *Plugins) verifyProcesses(ctx context.Context, h host.Host, digests map[string]string) []control.Observation {
	o := effective(p.Key())
	main, ok := mainProcess(ctx, o, h, p.Unit)
	if !ok {
		return o.out
	}
	source, want := "/proc/*/exe in "+p.Unit, "only baked plugins beside the main process"
	processes, err := h.Processes()
	if err != nil {
		o.unknown(source, want, err)
		return o.out
	}
	server, err := h.Executable(main)
	if err != nil {
		o.unknown(source, want, err)
		return o.out
	}
	var others []string
	for _, process := range processes {
		if process.PID == main || unitOf(process.ControlGroup) != p.Unit {
			continue
		}
		switch fault, err := p.fault(h, process.PID, server, digests); {
		case err != nil && ended(h, process.PID, err): // the server starts a plugin briefly to ask for its version
		case err != nil:
			o.unknown(source, want, fmt.Errorf("process %d: %w", process.PID, err))
		case fault != "":
			others = append(others, fmt.Sprintf("process %d runs %s", process.PID, fault))
		}
	}
	o.none(source, want, joined(others, ""))
	return o.out
}

// ended reports whether a process could not be read because it has ended. While it ends, the kernel denies access.
func ended(h host.Host, pid int, err error) bool {
	if !errors.Is(err, fs.ErrNotExist) {
		_, err = h.Process(pid)
	}
	return errors.Is(err, fs.ErrNotExist)
}

// fault describes the program of a process, unless the process may run it.
func (p *Plugins) fault(h host.Host, pid int, server host.Executable, digests map[string]string) (string, error) {
	exe, err := h.Executable(pid)
	switch {
	case err != nil:
		return "", err
	case exe == server: // between fork and exec
		return "", nil
	case digests[exe.Path] == "" && !p.tolerates(exe.Path):
		return exe.Path, nil
	case exe.Deleted || !exe.OnDisk:
		return "a file that is no longer " + exe.Path, nil
	case digests[exe.Path] == "":
		return "", nil
	}
	sum, err := h.ExecutableDigest(pid)
	if err != nil || sum == digests[exe.Path] {
		return "", err
	}
	return exe.Path + " with the SHA-256 " + sum, nil
}
