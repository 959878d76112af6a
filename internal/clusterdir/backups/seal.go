package backups

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/node/reference"
)

const sealStanza = `seal {{string .Type}} {
{{- range $name, $value := .Options}}
{{$name}} = {{string $value}}
{{- end}}
}
`

// localSeal returns the stanza and the variables with which a server on this computer uses an archive's seal. They are empty
// for the seal shamir, and after an error. It writes the seal's certificates into a directory, and no secret.
func localSeal(ctx context.Context, r *clusterdir.Run, m snapshot.Manifest, directory string) (stanza string, variables []string, err error) {
	if m.Content.Seal == "shamir" {
		return "", nil, nil
	}
	content, err := stores.NodeConfig(ctx, r)
	if err != nil {
		return "", nil, err
	}
	var config node.Config
	file := hclfile.Decode("node.hcl", content, node.Schema(node.ImageOf(m.Server, nil)), &config)
	seal := node.ChooseSeal(config.Seals, file.Blocks("seal"))
	if seal.Type != m.Content.Seal {
		return "", nil, errors.Join(fmt.Errorf("the restore test has found no valid seal %q in node.hcl", m.Content.Seal), file.Err())
	}
	if provider, inCloud := r.Provider.(stores.CloudProvider); inCloud {
		delete(seal.Options, stores.MachineIdentity)
		variables, err = provider.Credentials(ctx, r)
	} else {
		variables, err = addCredentials(r, seal, directory)
	}
	if err != nil {
		return "", nil, fmt.Errorf("the restore test cannot use the seal: %w", err)
	}
	rendered, err := clusterdir.RenderHCL(sealStanza, seal)
	return string(rendered), variables, err
}

// addCredentials completes the seal's options with the nodes' credentials, and returns the variables that they refer to.
func addCredentials(r *clusterdir.Run, seal node.Seal, directory string) (variables []string, err error) {
	if seal.Type == "pkcs11" {
		return nil, errors.New("its library is only in the image")
	}
	for _, f := range seal.Files {
		value, err := readCredential(r, f)
		if err != nil {
			return nil, err
		}
		switch {
		case f.Indirect:
			name := "STRONGROOM_SEAL_" + strings.ToUpper(f.Option)
			seal.Options[f.Option] = "env://" + name
			variables = append(variables, name+"="+string(value))
		case f.Content == reference.ContentCertificates:
			seal.Options[f.Option] = filepath.Join(directory, f.Option)
			if err := os.WriteFile(seal.Options[f.Option], value, 0o600); err != nil {
				return nil, err
			}
		default:
			return nil, fmt.Errorf("the server reads %s only from a file, which would not be encrypted", f.Option)
		}
	}
	return variables, nil
}

func readCredential(r *clusterdir.Run, f reference.SealFile) ([]byte, error) {
	kind, name := f.Reference.Split()
	if kind != "credential" {
		return nil, fmt.Errorf("only the nodes can read its %s", f.Option)
	}
	value, err := stores.Credential(r, name)
	if err != nil {
		return nil, err
	}
	if value == nil {
		return nil, fmt.Errorf("the directory does not contain %s", name)
	}
	return f.Convert(value)
}
