package unitfile

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Environment returns the names of the variables that a service gets from the files of an image, with the place of each: Environment=,
// EnvironmentFile= and DefaultEnvironment= in system.conf. Files that are made on the node are not among them.
func Environment(h host.Host, u Unit) (map[string]string, error) {
	out := map[string]string{}
	manager, err := Configuration(h, "system.conf", "/etc/systemd", "/usr/local/lib/systemd", "/usr/lib/systemd")
	if err != nil {
		return nil, err
	}
	for _, s := range slices.Concat(Unit{Settings: manager}.Assignments("Manager", "DefaultEnvironment"), u.Assignments("Service", "Environment")) {
		for _, word := range Words(s.Value) {
			if name, _, ok := strings.Cut(word, "="); ok {
				out[name] = s.Place()
			}
		}
	}
	for _, file := range u.Assignments("Service", "EnvironmentFile") {
		p := strings.TrimPrefix(file.Value, "-")
		if p == "" {
			continue
		}
		content, err := h.ReadFile(p)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		settings, err := parse(&parser{file: p, section: "Environment"}, string(content))
		if err != nil {
			return nil, err
		}
		for _, s := range settings {
			out[s.Name] = s.Place()
		}
	}
	return out, nil
}

// Configuration reads a configuration file of systemd, such as system.conf: the one in the first directory that has it, then its drop-ins by name
// (systemd-system.conf(5)).
func Configuration(h host.Host, name string, dirs ...string) ([]Setting, error) {
	var files, dropInDirs []string
	for _, dir := range dirs {
		if _, err := h.Stat(dir + "/" + name); len(files) == 0 && err == nil {
			files = append(files, dir+"/"+name)
		}
		dropInDirs = append(dropInDirs, dir+"/"+name+".d")
	}
	dropIns, err := filesByName(h, dropInDirs, ".conf")
	if err != nil {
		return nil, err
	}
	return ReadSettings(h, append(files, dropIns...))
}
