package adopt

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// maxFiles limits the files of one server, which are compared in pairs.
const maxFiles = 200

// Files are the configuration files of one server.
type Files struct {
	names    []string
	config   *configuration
	findings []Finding // about the files themselves
}

// ReadFiles reads files and directories as a server reads its -config arguments. Unlike the server, it also accepts
// the encodings in which Windows saves a copy.
func ReadFiles(paths ...string) (*Files, error) {
	f := &Files{}
	var parsed []*config.Settings
	for _, path := range paths {
		names, err := filesAt(path)
		if err != nil {
			return nil, err
		}
		if f.names = append(f.names, names...); len(f.names) > maxFiles {
			return nil, fmt.Errorf("read %s: the configuration has more than %d files", path, maxFiles)
		}
		for _, name := range names {
			settings, err := readFile(name)
			if err != nil {
				return nil, err
			}
			parsed = append(parsed, settings)
		}
	}
	return f, f.merge(parsed)
}

// filesAt returns a file, or the configuration files of a directory.
func filesAt(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		return []string{path}, err
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		// macOS puts a file ._NAME beside each file that it copies to another file system.
		if !e.IsDir() && config.IsFile(e.Name()) && !strings.HasPrefix(e.Name(), "._") {
			names = append(names, filepath.Join(path, e.Name()))
		}
	}
	if len(names) == 0 {
		return nil, hints.With(fmt.Errorf("read %s: the directory contains no file *.hcl or *.json", path),
			"name the file or the directory in the server's -config argument")
	}
	return names, nil
}

func readFile(name string) (*config.Settings, error) {
	content, err := text.ReadFileUpTo(name, 2*config.MaxSize) // UTF-16 takes twice the room
	if err != nil {
		return nil, err
	}
	return parseFile(name, content)
}

func parseFile(name string, content []byte) (*config.Settings, error) {
	content, err := text.UTF8(content)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	settings, err := config.Parse(filepath.ToSlash(name), content)
	if err != nil {
		return nil, fmt.Errorf("read %s%w", strings.TrimSuffix(name, filepath.Base(name)), err)
	}
	return settings, nil
}

// merge combines the parsed files, which are in the order of their names.
func (f *Files) merge(parsed []*config.Settings) error {
	for i, a := range parsed {
		for j, b := range parsed[:i] {
			if names := config.Conflicts(b, a); len(names) > 0 {
				f.findings = append(f.findings, Finding{
					Level: Change, Subject: "files",
					Problem: fmt.Sprintf("%s and %s both set %s. The value of the later file was used, but a server reads "+
						"a directory in no defined order.", f.names[j], f.names[i], list(names)),
					Remedy: "Set each in one file. If the files belong to different members, pass the others with --other-member.",
				})
			}
		}
	}
	merged := config.MergeInOrder(parsed...)
	f.config = &configuration{top: newStanza("", "")}
	var ignored []string
	for _, b := range merged.Blocks {
		s := newStanza(b.Kind, b.Type)
		for _, key := range b.Names() {
			if values := b.Texts(key); len(values) > 0 {
				s.values[key] = values
			} else {
				ignored = append(ignored, s.name(key))
			}
		}
		if s.kind == "listener" || s.kind == "user_lockout" {
			delete(s.values, "type") // it has become the label
		}
		f.config.blocks = append(f.config.blocks, s)
	}
	for name, values := range merged.All() {
		kind, _, _ := strings.Cut(name, ".")
		if !slices.ContainsFunc(merged.Blocks, func(b *config.Block) bool { return b.Kind == kind }) {
			for _, v := range values {
				f.config.top.values[name] = append(f.config.top.values[name], v.Text)
			}
		}
	}
	if len(ignored) > 0 {
		f.findings = append(f.findings, Finding{
			Level: Change, Subject: "files",
			Problem: "The server ignores " + list(ignored) + " because of the letter case, so node.hcl leaves it out.",
			Remedy:  "If you want the setting, write its name in lower case.",
		})
	}
	if len(f.config.all("storage")) == 0 {
		return hints.With(errors.New("read "+strings.Join(f.names, ", ")+": there is no storage block"),
			"name all files of a server's configuration, as in its -config arguments")
	}
	return nil
}
