package keys

import (
	"encoding/pem"
	"errors"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Unusable opens the directory's keys and the secrets that its inventory names, and returns the error of each file that fails.
// Only an admin decrypts them. Anybody else checks their format.
func Unusable(r *clusterdir.Run) map[string]error {
	names := referencedSecrets(r.Dir)
	for _, s := range keyTable {
		switch {
		case s.file == loginKey, s.file == nextRootKey: // A directory may have neither, and [Mismatches] knows when.
		case s.public == "", isAgeKey(s.file):
			names = append(names, s.file)
		default:
			names = append(names, s.file, s.public)
		}
	}
	failures := map[string]error{}
	for _, name := range names {
		if err := openFile(r, name); err != nil {
			failures[name] = err
		}
	}
	return failures
}

func isAgeKey(name string) bool {
	return name == clusterdir.BackupKey || name == clusterdir.RecoveryKey
}

func openFile(r *clusterdir.Run, name string) error {
	content, err := text.ReadFile(r.Dir.Path(name))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return errors.New("it is missing")
	case err != nil:
		return err
	case !strings.HasSuffix(name, keyfile.Suffix):
		if block, _ := pem.Decode(content); block == nil {
			return errors.New("it is not in PEM format")
		}
		return nil
	}
	if _, err := keyfile.Decrypt(content, nil); !errors.Is(err, keyfile.ErrOtherKey) {
		return err
	}
	if !r.IsAdmin() {
		return nil
	}
	secret, err := r.Access.ReadSecret(name)
	defer clear(secret)
	if err == nil && isAgeKey(name) {
		_, err = RecipientsOf(secret)
	}
	return err
}

// secretReference matches the path of an encrypted file, alone or as NAME=FILE.
var secretReference = regexp.MustCompile(`(?:^|=|^file:)(?:\./)?(keys/[\w.-]+\.age)$`)

// referencedSecrets returns the passwords and credentials that the inventory names.
func referencedSecrets(dir clusterdir.Directory) []string {
	var names []string
	tokens, _ := hclsyntax.LexConfig([]byte(readAll(dir, "*.hcl")), "", hcl.InitialPos) // The platform has checked the files.
	for _, token := range tokens {
		match := secretReference.FindSubmatch(token.Bytes)
		if token.Type == hclsyntax.TokenQuotedLit && match != nil {
			names = append(names, string(match[1]))
		}
	}
	return names
}

// HaveSameGrant reports whether a person opens the same file in two copies of a directory.
func HaveSameGrant(name string, one, other clusterdir.Directory) bool {
	var contents [][]byte
	for _, dir := range []clusterdir.Directory{one, other} {
		g, err := readGrants(dir)
		if err != nil {
			return false
		}
		content, err := text.ReadFile(dir.Path(g.of(name).grantFile()))
		if err != nil {
			return false
		}
		contents = append(contents, content)
	}
	return slices.Equal(contents[0], contents[1])
}
