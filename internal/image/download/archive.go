package download

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
)

// extract copies the program in an archive, a zip or a compressed tar, to w. It checks the paths of all entries, also those that it does not extract.
func extract(file, name, program string, limit int64, w io.Writer) error {
	if strings.HasSuffix(name, ".zip") {
		return extractZip(file, program, limit, w)
	}
	return extractTar(file, program, limit, w)
}

func extractZip(file, program string, limit int64, w io.Writer) error {
	z, err := zip.OpenReader(file)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return fmt.Errorf("cannot read the archive: %w", err)
	}
	defer z.Close()
	var found *zip.File
	for _, f := range z.File {
		ours, err := checkEntry(f.Name, f.Mode(), program, found != nil)
		if err != nil {
			return err
		}
		if ours {
			found = f
		}
	}
	if found == nil {
		return fmt.Errorf("no program %s in the archive", program)
	}
	r, err := found.Open()
	if err != nil {
		return fmt.Errorf("cannot read the archive: %w", err)
	}
	defer r.Close()
	return copyProgram(w, r, program, limit)
}

func extractTar(file, program string, limit int64, w io.Writer) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		return fmt.Errorf("cannot read the archive: %w", err)
	}
	// The program may already be copied when a later entry turns out to be invalid: callers discard the output after an error.
	found := false
	t := tar.NewReader(io.LimitReader(unzipped, 2*limit))
	for {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return fmt.Errorf("cannot read the archive: %w", err)
		}
		ours, err := checkEntry(h.Name, h.FileInfo().Mode(), program, found)
		if err != nil {
			return err
		}
		if ours {
			if h.Typeflag != tar.TypeReg {
				return fmt.Errorf("%s in the archive is not a regular file", program)
			}
			found = true
			if err := copyProgram(w, t, program, limit); err != nil {
				return err
			}
		}
	}
	if !found {
		return fmt.Errorf("no program %s in the archive", program)
	}
	return nil
}

// checkEntry reports whether an entry is the program, and returns an error for one that a release never has.
func checkEntry(name string, mode fs.FileMode, program string, found bool) (bool, error) {
	clean := path.Clean(name)
	if path.IsAbs(name) || clean == ".." || strings.HasPrefix(clean, "../") || strings.ContainsAny(name, "\\\x00") {
		return false, fmt.Errorf("unsafe path %q in the archive", name)
	}
	if clean != program {
		return false, nil
	}
	if !mode.IsRegular() {
		return false, fmt.Errorf("%s in the archive is not a regular file", program)
	}
	if found {
		return false, fmt.Errorf("more than one %s in the archive", program)
	}
	return true, nil
}

func copyProgram(w io.Writer, r io.Reader, program string, limit int64) error {
	n, err := io.Copy(w, io.LimitReader(r, limit+1))
	if err != nil {
		return fmt.Errorf("cannot unpack %s: %w", program, err)
	}
	if n > limit {
		return fmt.Errorf("%s in the archive is over the limit of %d bytes", program, limit)
	}
	return nil
}
