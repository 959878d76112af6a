package keyfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/text"
)

// ErrOtherKey is the error of a file that is intact, but is not meant for these keys.
var ErrOtherKey = errors.New("the file is encrypted to another key")

// errDamaged replaces the errors of age, which may quote the file.
var errDamaged = errors.New("the file is damaged")

func isArmored(content []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(content), []byte(armor.Header))
}

// IsEncrypted reports whether age has written a file.
func IsEncrypted(content []byte) bool {
	return isArmored(content) || bytes.HasPrefix(content, []byte("age-encryption.org/"))
}

// Encrypt returns what age --armor would write for a public key.
func Encrypt(plain []byte, publicKey string) ([]byte, error) {
	binary, err := EncryptBinary(plain, publicKey)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	armored := armor.NewWriter(&out)
	_, err = armored.Write(binary)
	if err := errors.Join(err, armored.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// EncryptBinary is [Encrypt] without the armor.
func EncryptBinary(plain []byte, publicKey string) ([]byte, error) {
	recipient, err := agekey.Parse(publicKey)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	w, err := age.Encrypt(&out, recipient)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(plain)
	if err := errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// Decrypt tries every identity, because a hardware key that is not plugged in must not hide the next key.
func Decrypt(content []byte, identities []age.Identity) ([]byte, error) {
	if isArmored(content) {
		binary, err := text.ReadAll(armor.NewReader(bytes.NewReader(content)), text.MaxFile)
		if err != nil {
			return nil, errDamaged
		}
		content = binary
	}
	if _, err := age.ExtractHeader(bytes.NewReader(content)); err != nil {
		return nil, errDamaged
	}
	failure := ErrOtherKey
	for _, identity := range identities {
		r, err := age.Decrypt(bytes.NewReader(content), identity)
		if errors.As(err, new(*age.NoIdentityMatchError)) {
			continue
		}
		if err != nil {
			failure = err
			continue
		}
		plain, err := text.ReadAll(r, text.MaxFile)
		if err != nil {
			return nil, errDamaged
		}
		return plain, nil
	}
	return nil, failure
}

// DecryptFirst returns the first of some people's files that a person's keys open. The damaged file of somebody else does
// not stop it.
func DecryptFirst(paths []string, identities []age.Identity) (index int, plain []byte, err error) {
	var failures []error
	for i, path := range paths {
		content, err := text.ReadFileUpTo(path, maxKeyFile)
		if err != nil {
			failures = append(failures, err)
			continue
		}
		plain, err := Decrypt(content, identities)
		if err == nil {
			return i, plain, nil
		}
		if !errors.Is(err, ErrOtherKey) {
			failures = append(failures, fmt.Errorf("%s: %w", path, err))
		}
	}
	return 0, nil, cmp.Or(errors.Join(failures...), ErrOtherKey)
}
