// Package serverconfig reads the configuration of the server on a host: the files that the server merges, and the addresses in them.
package serverconfig

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// The limits of a configuration directory.
const (
	mostFiles = 100
	mostBytes = 2 * config.MaxSize
)

// Config is the configuration of a server.
type Config struct {
	Settings *config.Settings // nil if a file could not be read
	Files    []File
	Path     string // that could not be read, with Err
	Err      error
}

// File is one file of a configuration.
type File struct {
	Path     string
	Content  []byte
	Settings *config.Settings // nil if the server cannot read it, with Err
	Err      error
}

// Read reads the files that a server merges if it is started with these paths. The result is shared by all readers of the same paths in a run.
func Read(h host.Host, paths ...string) *Config {
	return host.Derive(h, "vault_config "+strings.Join(paths, " "), func(h host.Host) *Config {
		var files []File
		for _, p := range paths {
			found, err := filesOf(h, p)
			if err != nil {
				return &Config{Path: p, Err: err}
			}
			files = append(files, found...)
		}
		return merge(files)
	})
}

// ReadArguments is Read for the -config arguments of a server in their real order. The settings lack what a later
// argument replaces.
func ReadArguments(h host.Host, paths ...string) *Config {
	c := &Config{}
	var all []*config.Settings
	for _, p := range paths {
		one := Read(h, p)
		if one.Err != nil {
			return one
		}
		c.Files, all = append(c.Files, one.Files...), append(all, one.Settings)
	}
	if !slices.Contains(all, nil) {
		c.Settings = config.MergeInOrder(all...)
	}
	return c
}

// filesOf reads a file, or those of a directory that the server reads.
func filesOf(h host.Host, p string) ([]File, error) {
	content, err := h.ReadFile(p)
	if err == nil {
		return []File{{Path: p, Content: content}}, nil
	}
	names, notDir := h.ReadDir(p)
	if errors.Is(err, fs.ErrNotExist) || notDir != nil {
		return nil, err
	}
	var files []File
	size := 0
	for _, name := range names {
		if !config.IsFile(name) {
			continue
		}
		f := File{Path: path.Join(p, name)}
		if f.Content, f.Err = h.ReadFile(f.Path); f.Err != nil {
			if info, err := h.Lstat(f.Path); err == nil && info.Mode.IsDir() {
				continue
			}
		}
		files = append(files, f)
		if size += len(f.Content); len(files) > mostFiles || size > mostBytes {
			return nil, fmt.Errorf("more than %d files or %d KiB, the limits for a configuration directory", mostFiles, mostBytes>>10)
		}
	}
	if len(files) == 0 {
		return nil, &fs.PathError{Op: "read", Path: path.Join(p, "*.hcl"), Err: fs.ErrNotExist}
	}
	return files, nil
}

func merge(files []File) *Config {
	c := &Config{Files: files}
	var all []*config.Settings
	for i := range files {
		f := &files[i]
		if f.Err == nil {
			f.Settings, f.Err = config.Parse(f.Path, f.Content)
		}
		if f.Err == nil {
			all = append(all, f.Settings)
		}
	}
	if len(all) == len(files) {
		c.Settings = config.Merge(all...)
	}
	return c
}

// Addresses returns the addresses at which the configured TCP listeners can be reached on the host itself.
func Addresses(settings *config.Settings) []string {
	listeners := Texts(settings.Values("listener.tcp.address"))
	if settings.Missing("listener.tcp.address") > 0 {
		listeners = append(listeners, "127.0.0.1:8200") // the server's default
	}
	var out []string
	for _, l := range listeners {
		at := strings.LastIndexByte(l, ':')
		if at > 0 && strings.Contains(l[:at], ":") && !strings.HasPrefix(l, "[") {
			l = "[" + l + "]" // IPv6 without a port
		}
		if at < 0 || strings.HasSuffix(l, "]") {
			l, at = l+":8200", len(l)
		}
		switch strings.Trim(l[:at], "[]") {
		case "", "0.0.0.0", "::": // all addresses, including loopback
			l = "127.0.0.1" + l[at:]
		}
		if !slices.Contains(out, l) {
			out = append(out, l)
		}
	}
	return out
}

// Texts returns the values of a setting as text.
func Texts(values []config.Value) []string {
	var out []string
	for _, v := range values {
		out = append(out, v.Text)
	}
	return out
}
