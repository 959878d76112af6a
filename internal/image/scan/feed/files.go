package feed

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/zip"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// file is a JSON file in a directory or in a zip file.
type file struct {
	source string    // the zip file or the directory
	name   string    // in the source, with slashes; empty if the source is the file
	member *zip.File // nil outside of a zip file
}

func (f file) String() string { return filepath.Join(f.source, filepath.FromSlash(f.name)) }

// files are the JSON files of a download.
type files struct {
	list     []file
	archives []io.Closer
}

// listFiles lists a JSON file, a zip file, or a directory with any number of both.
func listFiles(ctx context.Context, name string) (*files, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	all := &files{}
	switch {
	case info.IsDir():
		err = all.addDirectory(ctx, name)
	case strings.HasSuffix(name, ".json"):
		all.list = []file{{source: name}}
	default:
		err = all.addArchive(name)
	}
	if err != nil {
		all.close()
		return nil, err
	}
	return all, nil
}

// HasRecords reports whether a download can be opened, and contains a JSON file. It reads none of them.
func HasRecords(ctx context.Context, name string) bool {
	all, err := listFiles(ctx, name)
	if err != nil {
		return false
	}
	defer all.close()
	return len(all.list) > 0
}

func (all *files) close() {
	for _, a := range all.archives {
		a.Close()
	}
}

func (all *files) addDirectory(ctx context.Context, dir string) error {
	return fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return fmt.Errorf("%s: %w", dir, err)
		case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case d.IsDir():
			return ctx.Err()
		case strings.HasSuffix(name, ".zip"):
			return all.addArchive(filepath.Join(dir, filepath.FromSlash(name)))
		case isRecord(name):
			all.list = append(all.list, file{source: dir, name: name})
		}
		return nil
	})
}

func (all *files) addArchive(name string) error {
	archive, err := zip.OpenReader(name)
	if err != nil {
		return hints.With(fmt.Errorf("%s: %w", name, err), "download it again")
	}
	all.archives = append(all.archives, archive)
	for _, member := range archive.File {
		if isRecord(member.Name) {
			all.list = append(all.list, file{name, member.Name, member})
		}
	}
	return nil
}

// isRecord leaves out hidden files, and the index of Go's own database.
func isRecord(name string) bool {
	return path.Ext(name) == ".json" && !strings.HasPrefix(path.Base(name), ".") && path.Base(path.Dir(name)) != "index"
}

// fileReader reads one file after the other into the same memory.
type fileReader struct{ buffer bytes.Buffer }

// read returns the content of a file, which is valid until the next call.
func (r *fileReader) read(f file) ([]byte, error) {
	if f.member == nil {
		return text.ReadFile(f.String())
	}
	r.buffer.Reset()
	in, err := f.member.Open()
	if err == nil {
		defer in.Close()
		_, err = r.buffer.ReadFrom(text.Limit(in, text.MaxFile))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f, err)
	}
	return r.buffer.Bytes(), nil
}
