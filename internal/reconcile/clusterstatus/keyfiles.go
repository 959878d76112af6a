package clusterstatus

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// standardKeyFiles are those with which up bakes, installs and restores on every platform.
var standardKeyFiles = []string{
	clusterdir.BackupKey, clusterdir.RecoveryKey, clusterdir.PCRPolicyKey,
	clusterdir.SigningKey, clusterdir.SigningPublicKey,
	clusterdir.SeedKey, clusterdir.SeedPublicKey,
	clusterdir.SecureBootKey, clusterdir.SecureBootCertificate,
	clusterdir.KeysDir + "/" + pki.RootKeyFile + keyfile.Suffix, clusterdir.ClusterCA,
	clusterdir.KeysDir + "/" + pki.KeyFile + keyfile.Suffix, clusterdir.OperatorCA,
}

// checkKeyFiles reports whether all files are intact.
func (c *collector) checkKeyFiles(ctx context.Context) bool {
	dir := c.run.Dir
	names := slices.Concat(standardKeyFiles, referencedSecrets(dir))
	slices.Sort(names)

	var broken []string
	for _, name := range slices.Compact(names) {
		if err := c.openKeyFile(name); err != nil {
			broken = append(broken, name)
			c.ask(fmt.Sprintf("A restore needs %s, which cannot be used: %s. Get it back from version control, or from another copy of the directory.",
				dir.Path(name), hints.Line(err)), worktree.Restore(ctx, dir, name)...)
		}
	}
	if len(broken) > 0 {
		c.lacks(keyFileGap, strings.Join(broken, ", ")+" cannot be opened")
	}
	return len(broken) == 0
}

// checkKeyPairs reports whether the keys fit each other.
func (c *collector) checkKeyPairs(ctx context.Context) bool {
	mismatches := keys.Mismatches(c.run)
	for _, m := range mismatches {
		var commands []string
		for _, name := range m.Suspects {
			commands = append(commands, worktree.Restore(ctx, c.run.Dir, name)...)
		}
		if len(commands) > 1 { // The wrong one would bring a replaced key back.
			commands = nil
		}
		c.lacks(keyFileGap, m.Reason)
		c.ask(fmt.Sprintf("In %s, %s, perhaps after a revert or a merge. Get the newest key back from version control, or from another copy of the directory.",
			c.run.Dir, m.Reason), commands...)
	}
	return len(mismatches) == 0
}

// openKeyFile decrypts a file for an admin, and checks its format for anybody else.
func (c *collector) openKeyFile(name string) error {
	content, err := text.ReadFile(c.run.Dir.Path(name))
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
	case !c.run.IsAdmin():
		if _, err := keyfile.Decrypt(content, nil); !errors.Is(err, keyfile.ErrOtherKey) {
			return err
		}
		return nil
	case name == clusterdir.BackupKey, name == clusterdir.RecoveryKey:
		_, err := credentials.ReadIdentities(c.run, name)
		return err
	}
	secret, err := c.run.Access.ReadSecret(name)
	clear(secret)
	return err
}

// secretReference matches the path of an encrypted file, alone or as NAME=FILE.
var secretReference = regexp.MustCompile(`(?:^|=)(?:\./)?(keys/[\w.-]+\.age)$`)

// referencedSecrets returns the passwords and credentials that the inventory names.
func referencedSecrets(dir clusterdir.Directory) []string {
	var names []string
	files, _ := fs.Glob(os.DirFS(string(dir)), "*.hcl") // The pattern is valid.
	for _, file := range files {
		content, _ := text.ReadFile(dir.Path(file)) // The platform has read it.
		tokens, _ := hclsyntax.LexConfig(content, file, hcl.InitialPos)
		for _, token := range tokens {
			match := secretReference.FindSubmatch(token.Bytes)
			if token.Type == hclsyntax.TokenQuotedLit && match != nil {
				names = append(names, string(match[1]))
			}
		}
	}
	return names
}
