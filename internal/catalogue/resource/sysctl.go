package resource

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Sysctl is a kernel parameter. It is rendered as a file in sysctl.d, and verified in /proc/sys and against other files that would
// override it at the next boot.
type Sysctl struct {
	Name  string `yaml:"name" json:"name"`   // the parameter, such as "kernel.kptr_restrict"
	Value string `yaml:"value" json:"value"` // the value as /proc/sys shows it
	// Optional accepts kernels without the parameter, because they do not have the feature.
	Optional bool `yaml:"optional" json:"optional,omitempty"`
}

var sysctlName = lazy.Regexp(`^[a-z0-9_]+(\.[A-Za-z0-9_-]+)+$`)

// sysctlDirs are the directories that systemd-sysctl reads. A file in an earlier directory replaces one of the same name in a later
// directory. All files are applied in the order of their names, so the last one takes precedence.
var sysctlDirs = []string{"/etc/sysctl.d", "/run/sysctl.d", "/usr/local/lib/sysctl.d", sysctlFragments}

// sysctlFragments contains the rendered files.
const sysctlFragments = "/usr/lib/sysctl.d"

func (s *Sysctl) Key() control.Key { return control.Key{Kind: "sysctl", Name: s.Name} }

func (s *Sysctl) Validate() error {
	var r require
	r.that(sysctlName().MatchString(s.Name), "name %q is not a sysctl (such as kernel.kptr_restrict)", s.Name)
	r.that(s.Value != "" && s.Value == words(s.Value), "value %q must be as shown in /proc/sys, on one line and without extra white space", s.Value)
	return r.err()
}

func (s *Sysctl) fragmentName() string { return "99-strongroom-" + s.Name + ".conf" }

func (s *Sysctl) Render(control.Profile) ([]overlay.Fragment, error) {
	prefix := ""
	if s.Optional {
		prefix = "-" // systemd-sysctl ignores errors
	}
	return []overlay.Fragment{
		overlay.File(path.Join(sysctlFragments, s.fragmentName()), prefix+s.Name+" = "+s.Value+"\n"),
	}, nil
}

func (s *Sysctl) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	disk := onDisk(s.Key())
	s.verifyOverrides(disk, h)
	if !stage.Runs() {
		return disk.out
	}
	live := effective(s.Key())
	source := s.procPath()
	got, err := h.ReadFile(source)
	switch {
	case s.Optional && errors.Is(err, fs.ErrNotExist):
		live.check(source, s.Value, "not supported by this kernel", true)
	case err != nil:
		live.missing(source, s.Value, err)
	default:
		live.equal(source, s.Value, words(string(got)))
	}
	return append(disk.out, live.out...)
}

// verifyOverrides looks for files that replace the rendered one, or that override its value.
func (s *Sysctl) verifyOverrides(o *observe, h host.Host) {
	files := host.Derive(h, "sysctl.d", listSysctlFiles)
	if files.err != nil {
		o.unknown(files.unreadable, "readable", files.err)
		return
	}
	ours := s.fragmentName()
	i, found := slices.BinarySearchFunc(files.list, ours, func(f *sysctlFile, name string) int { return strings.Compare(f.name, name) })
	if found {
		files.list[i].checkName(o)
		i++
	}
	parameter := sysctlPath(s.Name)
	for _, f := range files.list[i:] {
		settings, err := f.settings()
		if err != nil {
			o.unknown(f.path, "readable", err)
			continue
		}
		if value, ok := settings.value(parameter); ok && value != s.Value {
			o.check(f.path, s.Name+" = "+s.Value, value, false)
		}
	}
}

// sysctlFiles are the files that systemd-sysctl reads, in order.
type sysctlFiles struct {
	list       []*sysctlFile
	unreadable string // a directory that could not be listed
	err        error
}

// sysctlFile is a file that is not replaced by one of the same name.
type sysctlFile struct {
	name, path string
	settings   func() (sysctlSettings, error) // read on first use
}

// checkName fails if a file from another directory replaces the rendered one.
func (f *sysctlFile) checkName(o *observe) {
	if path.Dir(f.path) != sysctlFragments {
		o.check(f.path, "no file of this name", "replaces "+path.Join(sysctlFragments, f.name), false)
	}
}

func listSysctlFiles(h host.Host) sysctlFiles {
	var out sysctlFiles
	taken := map[string]bool{}
	for _, dir := range sysctlDirs {
		names, err := h.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return sysctlFiles{unreadable: dir, err: err}
		}
		for _, n := range names {
			if taken[n] || !strings.HasSuffix(n, ".conf") {
				continue
			}
			taken[n] = true
			at := path.Join(dir, n)
			out.list = append(out.list, &sysctlFile{n, at, sync.OnceValues(func() (sysctlSettings, error) {
				content, err := readSysctlFragment(h, at)
				return parseSysctls(string(content)), err
			})})
		}
	}
	slices.SortFunc(out.list, func(a, b *sysctlFile) int { return strings.Compare(a.name, b.name) })
	return out
}

// readSysctlFragment treats a dangling link and a link to /dev/null, which masks a file, as empty files, like systemd-sysctl.
func readSysctlFragment(h host.Host, at string) ([]byte, error) {
	info, err := h.Lstat(at)
	if err == nil && info.Target == "/dev/null" {
		return nil, nil
	}
	var content []byte
	if err == nil {
		content, err = h.ReadFile(at)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return content, err
}

func (s *Sysctl) procPath() string { return "/proc/sys/" + sysctlPath(s.Name) }

// notSet is the value of a parameter that a file excludes ("-name" without a value).
const notSet = "not set"

// sysctlSettings are the settings of one sysctl.d file, in order.
type sysctlSettings []struct{ path, value string }

// parseSysctls parses a sysctl.d file. "-name" without a value removes earlier values. Wildcards can be ignored: they do not apply to
// parameters that any file sets by name.
func parseSysctls(content string) sysctlSettings {
	var out sysctlSettings
	for line := range strings.Lines(content) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == ';' {
			continue
		}
		key, v, assigned := strings.Cut(line, "=")
		key, dashed := strings.CutPrefix(key, "-")
		value := notSet
		if assigned {
			value = words(v)
		} else if !dashed {
			continue
		}
		out = append(out, struct{ path, value string }{sysctlPath(strings.TrimSpace(key)), value})
	}
	return out
}

// value returns the last value that a file sets for a parameter.
func (s sysctlSettings) value(parameter string) (string, bool) {
	for _, setting := range slices.Backward(s) {
		if setting.path == parameter {
			return setting.value, true
		}
	}
	return "", false
}

// swapSeparators is a variable because creating it for every line of sysctl.d would be expensive.
var swapSeparators = strings.NewReplacer(".", "/", "/", ".")

// sysctlPath returns the path of a parameter below /proc/sys. Both "." and "/" can separate the elements of a key; the first one in it
// decides: net.ipv4.conf.eth0/1.x and net/ipv4/conf/eth0.1/x are the same.
func sysctlPath(key string) string {
	if i := strings.IndexAny(key, "./"); i >= 0 && key[i] == '.' {
		key = swapSeparators.Replace(key)
	}
	return strings.TrimPrefix(path.Clean("/"+key), "/")
}

// words replaces white space by single spaces. Some files of the kernel have tabs between values.
func words(s string) string { return strings.Join(strings.Fields(s), " ") }
