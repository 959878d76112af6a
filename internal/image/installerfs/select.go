package installerfs

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Image is the finished tree from which the installer is taken.
type Image struct {
	Files   fs.FS  // implements [fs.ReadLinkFS]
	Release string // of the kernel
	Triplet string // the directory of the libraries below /usr/lib
	// Firmware returns the names or patterns of the firmware files that these modules may load.
	Firmware func(modules []string) ([]string, error)
}

// Selection is a set of files that contains everything that its files link to or load.
type Selection struct {
	image  Image
	modes  map[string]fs.FileMode // by paths that lead through no link
	opened map[string]bool        // what these contain or load has been added
}

// Select returns the files of the installer.
func Select(image Image) (*Selection, error) {
	s := &Selection{image: image, modes: map[string]fs.FileMode{}, opened: map[string]bool{}}
	for _, name := range required {
		if err := s.add(name); err != nil {
			return nil, fmt.Errorf("the installer needs /%s: %w", name, err)
		}
	}
	for _, name := range links {
		if _, err := s.resolve(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	patterns := slices.Clone(wanted)
	for _, unit := range units {
		for _, dir := range []string{"usr/lib/systemd/system/", "etc/systemd/system/"} {
			patterns = append(patterns, dir+unit, dir+unit+".d")
		}
	}
	if err := s.addMatches(patterns); err != nil {
		return nil, err
	}
	return s, s.addDrivers()
}

// addMatches adds what exists. A link may dangle, because it leads to /run or /dev/null.
func (s *Selection) addMatches(patterns []string) error {
	for _, pattern := range patterns {
		dirs, err := fs.Glob(s.image.Files, path.Dir(pattern))
		if err != nil {
			return err
		}
		for _, dir := range dirs {
			if err := s.addEntries(dir, path.Base(pattern)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Selection) addEntries(dir, pattern string) error {
	if info, err := fs.Stat(s.image.Files, dir); err != nil || !info.IsDir() {
		return nil
	}
	entries, err := fs.ReadDir(s.image.Files, dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if matches, _ := path.Match(pattern, e.Name()); !matches {
			continue
		}
		err := s.add(path.Join(dir, e.Name()))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// add adds a directory with its files, or a file with its libraries.
func (s *Selection) add(name string) error {
	name, err := s.resolve(name)
	if err != nil || s.opened[name] {
		return err
	}
	s.opened[name] = true
	if s.modes[name].IsDir() {
		return s.addEntries(name, "*")
	}
	return s.addLibraries(name)
}

// resolve follows a path as the kernel will, and adds each directory and link on the way.
func (s *Selection) resolve(name string) (string, error) {
	const mostLinks = 40
	at, rest, followed := "/", strings.Split(name, "/"), 0
	for len(rest) > 0 {
		next := path.Join(at, rest[0])
		rest = rest[1:]
		if next == "/" {
			at = next
			continue
		}
		info, err := fs.Lstat(s.image.Files, next[1:])
		if err != nil {
			return "", err
		}
		s.modes[next[1:]] = info.Mode()
		if info.Mode().Type() != fs.ModeSymlink {
			at = next
			continue
		}
		followed++
		if followed > mostLinks {
			return "", fmt.Errorf("/%s: too many symbolic links", name)
		}
		target, err := fs.ReadLink(s.image.Files, next[1:])
		if err != nil {
			return "", err
		}
		if path.IsAbs(target) {
			at = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
	}
	return at[1:], nil
}

func (s *Selection) addLibraries(name string) error {
	isProgram := s.modes[name]&0o111 != 0 || strings.Contains(path.Base(name), ".so")
	if !s.modes[name].IsRegular() || !isProgram {
		return nil
	}
	content, err := fs.ReadFile(s.image.Files, name)
	if err != nil || !bytes.HasPrefix(content, []byte(elf.ELFMAG)) {
		return err
	}
	needed, err := neededBy(content)
	if err != nil {
		return fmt.Errorf("/%s: %w", name, err)
	}
	dir := path.Join("usr/lib", s.image.Triplet)
	for _, library := range needed {
		places := []string{path.Join(dir, library), path.Join(dir, "systemd", library)}
		if path.IsAbs(library) {
			places = []string{library}
		}
		for _, place := range places {
			err = s.add(place)
			if !errors.Is(err, fs.ErrNotExist) {
				break
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("/%s needs the library %s, which the image lacks", name, library)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// neededBy returns the names of a program's libraries, and the path of its dynamic loader.
func neededBy(program []byte) ([]string, error) {
	f, err := elf.NewFile(bytes.NewReader(program))
	if err != nil {
		return nil, err
	}
	needed, err := f.ImportedLibraries()
	if err != nil {
		return nil, err
	}
	for _, p := range f.Progs {
		if p.Type != elf.PT_INTERP {
			continue
		}
		loader, err := io.ReadAll(io.LimitReader(p.Open(), 4096))
		if err != nil {
			return nil, err
		}
		needed = append(needed, strings.TrimRight(string(loader), "\x00"))
	}
	return needed, nil
}

// addDrivers adds the kernel modules and their firmware. A line of modules.dep lists indirect dependencies too.
func (s *Selection) addDrivers() error {
	dir := path.Join("usr/lib/modules", s.image.Release)
	table, err := fs.ReadFile(s.image.Files, path.Join(dir, "modules.dep"))
	if err != nil {
		return err
	}
	var modules []string
	for line := range strings.Lines(string(table)) {
		if !slices.ContainsFunc(drivers, func(prefix string) bool { return strings.HasPrefix(line, prefix) }) {
			continue
		}
		for module := range strings.FieldsSeq(strings.Replace(line, ":", " ", 1)) {
			name := path.Join("/", dir, module)
			err := s.add(name)
			if errors.Is(err, fs.ErrNotExist) {
				continue // A provisioner has removed it.
			}
			if err != nil {
				return err
			}
			modules = append(modules, name)
		}
	}
	slices.Sort(modules)
	return s.addFirmware(slices.Compact(modules))
}

func (s *Selection) addFirmware(modules []string) error {
	const dir = "usr/lib/firmware"
	if entries, _ := fs.ReadDir(s.image.Files, dir); len(entries) == 0 {
		return nil
	}
	names, err := s.image.Firmware(modules)
	if err != nil {
		return fmt.Errorf("cannot list the firmware of the drivers: %w", err)
	}
	patterns := []string{path.Join(dir, "updates")}
	for _, name := range names {
		patterns = append(patterns, path.Join(dir, name)+"*") // It may be compressed.
	}
	return s.addMatches(patterns)
}
