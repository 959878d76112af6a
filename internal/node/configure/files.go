package configure

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/seed"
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

// writeMeasurements copies the credential with the expected measurements to a file that everybody can read: systemd shows a service only its
// own credentials, and this one is not secret.
func writeMeasurements(root string, reader reference.Reader) error {
	content, err := reader.Credential(node.CredentialMeasurements, seed.MaxCredentials)
	path := filepath.Join(root, "/run/hostcheck/"+node.CredentialMeasurements)
	if errors.Is(err, fs.ErrNotExist) {
		return os.RemoveAll(path)
	}
	if err == nil {
		err = atomicfile.WriteFile(path, content, 0o644)
	}
	if err != nil {
		return fmt.Errorf("cannot copy credential %s: %w", node.CredentialMeasurements, err)
	}
	return nil
}

func exists(root, path string) bool {
	_, err := os.Lstat(filepath.Join(root, path))
	return err == nil
}
