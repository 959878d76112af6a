package reference

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"unicode"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// maxLineSize is far more than the size of any token.
const maxLineSize = 8 << 10

// Line reads a reference to a token, a key or another secret of one line.
func (r Reader) Line(ctx context.Context, ref Reference) (Secret, error) {
	b, err := r.Read(ctx, ref, maxLineSize)
	if err != nil {
		return Secret{}, err
	}
	if b, err = oneLine(b); err != nil {
		return Secret{}, invalidValue(ref, err)
	}
	return NewSecret(b), nil
}

// ReadToken reads a token from a credentials directory. Without the credential, or if it is empty, so is the secret.
func ReadToken(dir, name string) (Secret, error) {
	b, err := Reader{Credentials: dir}.Credential(name, maxLineSize)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(bytes.TrimSpace(b)) == 0 {
		return Secret{}, nil
	}
	if err == nil {
		b, err = oneLine(b)
	}
	if err != nil {
		return Secret{}, fmt.Errorf("cannot read credential %s: %w", name, err)
	}
	return NewSecret(b), nil
}

// oneLine returns the only line of a file. Blanks around it are no part of it, because no service issues such tokens and keys. Errors do not quote
// it.
func oneLine(b []byte) ([]byte, error) {
	b, err := text.Line(b)
	if err != nil {
		return nil, err
	}
	b = bytes.TrimSpace(b)
	if len(b) == 0 {
		return nil, errors.New("empty value")
	}
	for rest := b; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		if r != utf8.RuneError && !unicode.IsPrint(r) {
			return nil, hints.With(fmt.Errorf("the value has an invisible character (%U)", r), "type it, or copy it from another program")
		}
		rest = rest[size:]
	}
	return b, nil
}

// maxLicense is many times the size of a licence.
const maxLicense = 64 << 10

// License reads the licence of Vault Enterprise.
func (r Reader) License(ctx context.Context, ref Reference) (Secret, error) {
	b, err := r.Read(ctx, ref, maxLicense)
	if err == nil {
		if b, err = oneLine(b); err != nil {
			err = invalidValue(ref, err)
		}
	}
	if err != nil {
		return Secret{}, fmt.Errorf("license: %w", err)
	}
	return NewSecret(b), nil
}
