package configure

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
)

// owner is root with the group of a service account: the account can read its configuration and key, and cannot change them.
type owner struct{ uid, gid int }

// lookupOwner reads the accounts of a root tree. os/user would read those of the running machine, and may query name services over the network.
func lookupOwner(etc, group string) (owner, error) {
	uid, err := field(filepath.Join(etc, "passwd"), "root", 2)
	if err != nil {
		return owner{}, err
	}
	gid, err := field(filepath.Join(etc, "group"), group, 2)
	return owner{uid, gid}, err
}

// field returns a number from the line of a name in a file with colon-separated fields.
func field(path, name string, index int) (int, error) {
	content, err := text.ReadFile(path)
	if err != nil {
		return 0, fmt.Errorf("cannot look up account %s: %w", name, err)
	}
	for lines := bufio.NewScanner(bytes.NewReader(content)); lines.Scan(); {
		fields := strings.Split(lines.Text(), ":")
		if fields[0] != name || len(fields) <= index {
			continue
		}
		n, err := strconv.ParseUint(fields[index], 10, 31)
		if err != nil {
			return 0, fmt.Errorf("cannot look up account %s in %s: field %d is not a number", name, path, index+1)
		}
		return int(n), nil
	}
	return 0, fmt.Errorf("cannot look up account %s in %s: not found", name, path)
}

// directory creates a directory that the group can read, or corrects owner and mode of an existing one.
func (o owner) directory(path string) error {
	if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("cannot create directory: %w", err)
	}
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return fmt.Errorf("cannot create directory %s: a file with this name exists", path)
	}
	return errors.Join(os.Lchown(path, o.uid, o.gid), os.Chmod(path, 0o750))
}

// file writes a file that the group can read.
func (o owner) file(path string, content []byte) error {
	if err := atomicfile.WriteFile(path, content, 0o640, atomicfile.Owner(o.uid, o.gid)); err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return nil
}

// writeWithParents writes a file, and first creates the directories above it, which everybody can read.
func writeWithParents(root, path string, content []byte, mode fs.FileMode, options ...atomicfile.Option) error {
	path = filepath.Join(root, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return atomicfile.WriteFile(path, content, mode, options...)
}

func exists(root, path string) bool {
	_, err := os.Lstat(filepath.Join(root, path))
	return err == nil
}

// maxJSON is the limit of a file with two node.hcl in base64, and their vouchers.
const maxJSON = 8 * node.MaxConfigSize

// readJSON returns the first value in a file, or nil if the file does not exist.
func readJSON[T any](root, path string) (*T, error) { return readJSONUpTo[T](root, path, maxJSON) }

func readJSONUpTo[T any](root, path string, limit int64) (*T, error) {
	content, err := text.ReadFileUpTo(filepath.Join(root, path), limit)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	value := new(T)
	if err == nil {
		err = json.NewDecoder(bytes.NewReader(content)).Decode(value)
	}
	if err != nil {
		return nil, hints.With(fmt.Errorf("cannot read %s: %w", path, err), "reboot the node")
	}
	return value, nil
}

func writeJSON(root, path string, value any) error {
	content, err := json.Marshal(value)
	if err == nil {
		err = atomicfile.WriteFile(filepath.Join(root, path), content, 0o600, atomicfile.Durable)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return nil
}

func removeDurably(root, path string) error {
	if err := os.Remove(filepath.Join(root, path)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.SyncDirectory(filepath.Dir(filepath.Join(root, path)))
}

// sameFiles reports whether a directory has exactly these files.
func sameFiles(directory string, files map[string][]byte) bool {
	if !slices.Equal(namesIn(directory), slices.Sorted(maps.Keys(files))) {
		return false
	}
	for name, want := range files {
		got, err := text.ReadFile(filepath.Join(directory, name))
		if err != nil || !bytes.Equal(got, want) {
			return false
		}
	}
	return true
}

func namesIn(directory string) []string {
	entries, err := os.ReadDir(directory) // sorted
	if err != nil {
		return nil
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// readFiles returns the files of a directory by their names. The directory need not exist.
func readFiles(directory string) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, name := range namesIn(directory) {
		content, err := text.ReadFileUpTo(filepath.Join(directory, name), node.MaxIdentity)
		if err != nil {
			return nil, err
		}
		files[name] = content
	}
	return files, nil
}

// fileset replaces a directory and all its files atomically, so that a reader never sees a new certificate with an old key. files maps names to
// contents.
func (o owner) fileset(path string, dirMode, fileMode fs.FileMode, files map[string][]byte) (err error) {
	parent, base := filepath.Split(path)
	// Left behind by an interrupted run.
	left, err := filepath.Glob(filepath.Join(parent, "."+base+".*"))
	if err != nil {
		return err
	}
	for _, l := range left {
		os.RemoveAll(l)
	}
	fresh, err := os.MkdirTemp(parent, "."+base+".*") // mode 0700
	if err != nil {
		return fmt.Errorf("cannot create directory: %w", err)
	}
	defer os.RemoveAll(fresh) // after the exchange, these are the old files
	for name, content := range files {
		if err := o.create(filepath.Join(fresh, name), content, fileMode); err != nil {
			return fmt.Errorf("cannot write %s: %w", filepath.Join(path, name), err)
		}
	}
	if err := errors.Join(os.Lchown(fresh, o.uid, o.gid), os.Chmod(fresh, dirMode)); err != nil {
		return err
	}
	err = unix.Renameat2(unix.AT_FDCWD, fresh, unix.AT_FDCWD, path, unix.RENAME_EXCHANGE)
	if errors.Is(err, fs.ErrNotExist) {
		err = os.Rename(fresh, path)
	}
	if err != nil {
		return fmt.Errorf("cannot replace %s: %w", path, err)
	}
	return nil
}

// create writes a file in a directory that nobody else can read yet.
func (o owner) create(path string, content []byte, mode fs.FileMode) error {
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return err
	}
	return errors.Join(os.Lchown(path, o.uid, o.gid), os.Chmod(path, mode))
}
