// Package keyfile reads the files with private keys and passwords on a workstation, which may be encrypted with age.
//
// The files of a folder are encrypted to its directory key, and that key is encrypted to each admin. A process opens it
// once, and keeps it only in memory.
package keyfile

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// The names in a folder of encrypted files.
const (
	// RecipientFile contains the public half of the directory key.
	RecipientFile = "directory.pub"
	// AdminsDir contains the directory key, in one encrypted file for each admin.
	AdminsDir = "admins"
	Suffix    = ".age"
)

// maxKeyFile limits a file with a directory key or its recipient.
const maxKeyFile = 1 << 20

// Read returns the content of a plain file, or decrypts a file with the directory key of its folder.
func Read(path string) ([]byte, error) { return ReadUpTo(path, text.MaxFile) }

// ReadUpTo is [Read] with another limit for the size of the file.
func ReadUpTo(path string, limit int64) ([]byte, error) {
	content, err := text.ReadFileUpTo(path, limit)
	if err != nil || !IsEncrypted(content) {
		return content, err
	}
	if !HasDirectoryKey(path) {
		return nil, hints.With(fmt.Errorf("%s is encrypted, and no %s lies beside it", path, RecipientFile),
			"use the file in the folder keys of its cluster's directory; decrypt any other file with age -d")
	}
	key, err := Open(folderOf(path))
	if err != nil {
		return nil, fmt.Errorf("decrypt %s: %w", path, err)
	}
	plain, err := Decrypt(content, key.identities())
	if err != nil {
		return nil, hints.With(fmt.Errorf("decrypt %s: %w", path, err),
			"restore it from version control, or encrypt it with age -R "+filepath.Join(folderOf(path), RecipientFile))
	}
	return plain, nil
}

// HasDirectoryKey reports whether a file lies in a folder of encrypted files.
func HasDirectoryKey(path string) bool {
	_, err := os.Stat(filepath.Join(folderOf(path), RecipientFile))
	return err == nil
}

func folderOf(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return filepath.Dir(path)
}

// Find returns the path of a file with a fixed name, or the path of its encrypted form if only that exists.
func Find(path string) string {
	_, plain := os.Lstat(path)
	_, encrypted := os.Lstat(path + Suffix)
	if plain != nil && encrypted == nil {
		return path + Suffix
	}
	return path
}
