package qemu

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/strongroom/strongroom/internal/node/reference"
)

// Credential is a systemd credential.
type Credential struct {
	Name  string
	Value reference.Secret
}

var credentialName = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)

// smbiosArguments passes each credential as an SMBIOS type 11 string, where systemd looks for them. QEMU reads the strings from files: every
// user of the host can read a command line.
func smbiosArguments(dir string, credentials []Credential) ([]string, error) {
	var arguments []string
	for i, c := range credentials {
		if !credentialName.MatchString(c.Name) {
			return nil, fmt.Errorf("credential %q: invalid name, want letters, digits, '.', '_' and '-'", c.Name)
		}
		path := filepath.Join(dir, fmt.Sprintf("credential-%d", i))
		text := "io.systemd.credential.binary:" + c.Name + "=" + base64.StdEncoding.EncodeToString(c.Value.Reveal())
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return nil, fmt.Errorf("write credential %s: %w", c.Name, err)
		}
		arguments = append(arguments, "-smbios", "type=11,path="+escape(path))
	}
	return arguments, nil
}
