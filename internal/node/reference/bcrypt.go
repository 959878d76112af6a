package reference

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// isBcrypt reports whether a text is a bcrypt hash.
func isBcrypt(text string) bool {
	return regexp.MustCompile(`^\$2[aby]\$[0-3][0-9]\$[./A-Za-z0-9]{53}$`).MatchString(text)
}

// BcryptOf returns the hash of a user's password: the text itself, or the part after the colon of USER:HASH, as `htpasswd -nB USER` prints it.
func BcryptOf(user, text string) (string, error) {
	name, hash, found := strings.Cut(text, ":")
	switch {
	case !found && isBcrypt(text):
		return text, nil
	case found && isBcrypt(hash) && name != user:
		return "", hints.With(fmt.Errorf("the bcrypt hash is of another user, %.64q", name), "if the password is the same, write only the part after the colon")
	case found && isBcrypt(hash):
		return hash, nil
	}
	return "", hints.With(errors.New("not a bcrypt hash"), "create one with htpasswd -nB "+user)
}

// Bcrypt returns the bcrypt hash of a user's password. value is the hash or a reference to it.
func (r Reader) Bcrypt(ctx context.Context, user, value string) (string, error) {
	if isBcrypt(value) {
		return value, nil
	}
	ref := Reference(value)
	line, err := r.Line(ctx, ref)
	if err != nil {
		return "", err
	}
	hash, err := BcryptOf(user, string(line.Reveal()))
	if err != nil {
		return "", invalidValue(ref, err)
	}
	return hash, nil
}
