package seed

import (
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
)

// LocateCredentials returns the names of credentials, and the paths of their files. Each argument is NAME=FILE, a file with
// the name of a credential, or a directory, of which the files that begin with "strongroom." count.
func LocateCredentials(arguments []string) (names, paths []string, err error) {
	for _, argument := range arguments {
		name, path, named := strings.Cut(argument, "=")
		if named && !strings.ContainsAny(name, `/\`) {
			names, paths = append(names, name), append(paths, path)
			continue
		}
		entries, err := os.ReadDir(argument)
		if info, _ := os.Stat(argument); info != nil && !info.IsDir() {
			names, paths = append(names, filepath.Base(argument)), append(paths, argument)
			continue
		}
		if err != nil {
			return nil, nil, fmt.Errorf("cannot read credentials: %w", err)
		}
		before := len(names)
		for _, e := range entries {
			if strings.HasPrefix(e.Name(), "strongroom.") && e.Name() != node.CredentialConfig {
				names, paths = append(names, e.Name()), append(paths, filepath.Join(argument, e.Name()))
			}
		}
		if len(names) == before {
			return nil, nil, hints.With(fmt.Errorf("the directory %s contains no credentials", argument),
				"name each file like its credential, such as "+node.CredentialKey)
		}
	}
	return names, paths, nil
}

// ReadCredentials reads what [LocateCredentials] finds, and also returns the paths.
func ReadCredentials(arguments []string) (files map[string][]byte, paths []string, err error) {
	names, paths, err := LocateCredentials(arguments)
	if err != nil {
		return nil, nil, err
	}
	files = map[string][]byte{}
	for i, name := range names {
		if !slices.Contains(Credentials(), name) {
			return nil, nil, hints.With(fmt.Errorf("%s: no credential has the name %q", paths[i], name),
				"write NAME=FILE with a name that imagebuild help node-credentials lists, such as "+node.CredentialKey)
		}
		if files[name] != nil {
			return nil, nil, fmt.Errorf("the credential %s is given twice", name)
		}
		if files[name], err = keyfile.ReadUpTo(paths[i], MaxCredentials); err != nil {
			if pathErr := new(fs.PathError); errors.As(err, &pathErr) && credential.IsSecret(name) {
				err = pathErr.Err // Somebody may have written the value in place of the path.
			}
			return nil, nil, fmt.Errorf("cannot read the credential %s: %w", name, err)
		}
		if len(files[name]) == 0 {
			return nil, nil, fmt.Errorf("cannot read the credential %s: %s is empty", name, paths[i])
		}
	}
	return files, paths, CheckSize(files)
}

// Missing returns the credentials that node.hcl refers to, and that are not among the files.
func Missing(references []node.Reference, files map[string][]byte) (names []string) {
	for _, r := range references {
		if kind, name := r.Split(); kind == "credential" && files[name] == nil && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// CheckSigner returns an error if an image with these parameters would ignore a seed that key has signed. key is nil
// for a seed without a signature.
func CheckSigner(key crypto.Signer, parameters map[string]string) error {
	trusted, known := parameters["seed_keys"]
	if !known {
		return hints.With(errors.New("the image does not read seeds"), "bake an immutable image with this version")
	}
	keys, err := signature.ParsePublicKeys([]byte(trusted))
	switch {
	case err != nil || len(keys) == 0:
		return err
	case key == nil:
		return hints.With(errors.New("the image accepts only signed seeds"), "sign the seed with imagebuild node seed --sign-key")
	case !slices.ContainsFunc(keys, func(k crypto.PublicKey) bool {
		return k.(interface{ Equal(crypto.PublicKey) bool }).Equal(key.Public())
	}):
		return errors.New("the signing key is not among the image's seed_keys")
	}
	return nil
}
