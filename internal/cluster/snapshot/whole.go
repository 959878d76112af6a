package snapshot

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

// Checked is the result of CheckFile.
type Checked struct {
	Content    *Content  // nil: the archive was not decrypted
	Manifest   *Manifest // nil: there is none
	SealedSums []byte    // SHA256SUMS.sealed, which only the right seal decrypts; empty: there is none, or the archive was not decrypted
}

// ageHeader is the first line of an age file without ASCII armor.
const ageHeader = "age-encryption.org/v1\n"

// CheckFile verifies an archive in a file, encrypted or not, by its own checksums and by its manifest (PATH.json). Without identities it does not
// decrypt, and checks an encrypted one by the manifest only. It is for an operator's machine: a node has no private key, and its programs do
// not link the code for decryption (docs/development/code.md#design-decisions).
func CheckFile(path string, identities []age.Identity) (Checked, error) {
	var out Checked
	f, err := os.Open(path)
	if err != nil {
		return out, err
	}
	defer f.Close()
	file := newCounter()
	in := bufio.NewReader(io.TeeReader(f, file))
	encrypted := isEncrypted(in)
	if !encrypted || len(identities) > 0 {
		archive, err := Decrypt(in, identities)
		if err != nil {
			return out, fmt.Errorf("cannot decrypt %s: %w", path, err)
		}
		var found details
		content, err := verifyInto(&found, archive)
		if err != nil {
			return out, fmt.Errorf("%s: %w", path, err)
		}
		out.Content = &content
		out.SealedSums = found.small["SHA256SUMS.sealed"]
	}
	if _, err := io.Copy(io.Discard, in); err != nil {
		return out, err
	}
	manifest, err := text.ReadFile(path + manifestSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		if out.Content == nil {
			return out, hints.With(fmt.Errorf("%s is encrypted and has no manifest", path), "decrypt it with --identity FILE, the private key of a recipient")
		}
		return out, nil
	}
	if err != nil {
		return out, err
	}
	m, err := ParseManifest(manifest, filepath.Base(path))
	if err != nil {
		return out, err
	}
	want := m.Snapshot
	if encrypted {
		want = m.Encrypted
	}
	if got := file.sum(); got != want {
		return out, fmt.Errorf("%s: is %d bytes with SHA-256 %s, want %d bytes with %s according to its manifest", path, got.Size, got.SHA256, want.Size, want.SHA256)
	}
	out.Manifest = &m
	return out, nil
}

func isEncrypted(in *bufio.Reader) bool {
	head, _ := in.Peek(len(ageHeader)) // a shorter file is not encrypted
	return string(head) == ageHeader
}

// Decrypt decrypts an archive if it is encrypted.
func Decrypt(archive io.Reader, identities []age.Identity) (io.Reader, error) {
	in := bufio.NewReader(archive) // returns archive itself if it is buffered already
	if !isEncrypted(in) {
		return in, nil
	}
	return age.Decrypt(in, identities...)
}

// maxIdentities is the maximum size of a file with age identities: one is 200 bytes.
const maxIdentities = 1 << 20

// ReadIdentities reads an age identity file. Errors do not contain its content.
func ReadIdentities(path string) ([]age.Identity, error) {
	content, err := keyfile.ReadUpTo(path, maxIdentities)
	if errors.Is(err, text.TooLarge(maxIdentities)) {
		return nil, fmt.Errorf("%s: larger than %d bytes, which is no age identity file", path, maxIdentities)
	}
	if err != nil {
		return nil, err
	}
	if content, err = text.UTF8(content); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	identities, err := age.ParseIdentities(bytes.NewReader(content))
	if err != nil {
		return nil, hints.With(fmt.Errorf("%s: not an age identity file", path), "use the file that age-keygen has written; if it has a passphrase, decrypt it with age -d")
	}
	return identities, nil
}
