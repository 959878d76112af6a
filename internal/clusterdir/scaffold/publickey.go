package scaffold

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// publicKey is the one key that a directory has for a person.
type publicKey struct {
	text string
	// isGuess means that the person has further keys that would do.
	isGuess bool
}

func (k publicKey) describeGuess(name string) string {
	return fmt.Sprintf("The file of %[1]s has several keys, and the directory uses only the last one that can decrypt: %[2]s. "+
		"If %[1]s does not have that key, put another one into each %[1]s.pub below keys before the first up.", name, agekey.Short(k.text))
}

// readKey takes a key, or a file with one or more, such as GitHub's USER.keys. Of several, it prefers the user's own, and
// otherwise the last, which is usually the newest.
func (r *peopleReader) readKey(source string) (publicKey, error) {
	usable, err := r.usableKeys(source)
	if err != nil {
		return publicKey{}, err
	}
	if len(usable) > 1 && r.identity.Exists() {
		own, err := r.identity.PublicKey()
		if err == nil && slices.Contains(usable, own) {
			return publicKey{text: own}, nil
		}
	}
	return publicKey{text: usable[len(usable)-1], isGuess: len(usable) > 1}, nil
}

// usableKeys returns at least one key.
func (r *peopleReader) usableKeys(source string) ([]string, error) {
	usable, invalid := parseKeys(source)
	if invalid == nil {
		return usable, nil
	}
	if strings.HasPrefix(source, "https://") {
		return nil, hints.With(errors.New("this is a URL, and init downloads nothing"), "save the keys in a file, and name that file")
	}
	content, err := r.readFile(source)
	if failure, ok := errors.AsType[*fs.PathError](err); ok { // Its path is not quoted, because it may be a private key.
		return nil, fmt.Errorf("as a file: %w; as a key: %w", failure.Err, invalid)
	}
	if err != nil {
		return nil, err
	}
	content, err = text.UTF8(content)
	if err != nil {
		return nil, err
	}
	return parseKeys(string(content))
}

func (r *peopleReader) readFile(path string) ([]byte, error) {
	if content, wasRead := r.pipes[path]; wasRead {
		return content, nil
	}
	content, err := text.ReadFile(path)
	if info, unknown := os.Stat(path); err == nil && unknown == nil && !info.Mode().IsRegular() {
		r.pipes[path] = content
	}
	return content, err
}

// parseKeys skips the SSH keys that cannot decrypt, unless there are no others.
func parseKeys(lines string) ([]string, error) {
	var usable []string
	reason := errors.New("it contains no key")
	for line := range strings.Lines(lines) {
		line = trim(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		sshKey, _, _, _, notSSH := ssh.ParseAuthorizedKey([]byte(line))
		if notSSH == nil { // This drops the options of authorized_keys, and the comment.
			line = strings.TrimSpace(string(ssh.MarshalAuthorizedKey(sshKey)))
		}
		_, err := agekey.Parse(line)
		switch {
		case err != nil && notSSH != nil:
			return nil, err
		case err != nil:
			reason = err
		case !slices.Contains(usable, line):
			usable = append(usable, line)
		}
	}
	if len(usable) == 0 {
		return nil, reason
	}
	return usable, nil
}
