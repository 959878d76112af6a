package configure

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
)

// previous is a copy of the certificates and secrets that were in use when a trial began. The return from the trial
// uses it, because the references would give the values again that have just failed.
type previous struct {
	ID       string                 `json:"id"` // see [Trial]
	Identity node.Identity          `json:"identity"`
	TLS      map[string][]byte      `json:"tls"`
	Seal     map[string][]byte      `json:"seal"`
	Settings map[string][]byte      `json:"settings"`
	Logs     map[string][]byte      `json:"logs"`
	License  []byte                 `json:"license"`
	Proxy    *proxy.Settings        `json:"proxy"`
	Operator *node.OperatorSettings `json:"operator"`
}

// previousPath is on a tmpfs. Only root can read the file, and the agent's AppArmor profile denies it.
// A name that ends with .json would count as a second configuration file of the server.
func previousPath(p server.Product) string { return p.Run + "/previous.json.copy" }

// maxPrevious leaves room for the other files beside the largest identity.
const maxPrevious = 4 * node.MaxIdentity

// rememberPrevious returns the copy for this trial, and makes it before the trial's first run changes anything. It
// returns nil on a node that is not configured.
func (t *trialRun) rememberPrevious() (*previous, error) {
	if t.Previous == nil {
		return nil, forgetPrevious(t.root, t.product)
	}
	p := &previous{}
	content, err := text.ReadFileUpTo(filepath.Join(t.root, previousPath(t.product)), maxPrevious)
	if err == nil && json.Unmarshal(content, p) == nil && p.ID == t.PreviousID {
		return p, nil
	}
	if _, err := os.Stat(filepath.Join(t.root, t.product.Config)); errors.Is(err, fs.ErrNotExist) {
		return nil, nil // No run has reached its end.
	}
	if p, err = t.inUse(); err != nil {
		return nil, fmt.Errorf("cannot copy the certificates and secrets in use: %w", err)
	}
	return p, writeJSON(t.root, previousPath(t.product), p)
}

func forgetPrevious(root string, p server.Product) error {
	if err := os.Remove(filepath.Join(root, previousPath(p))); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// inUse reads what earlier runs and renewals have written.
func (t *trialRun) inUse() (*previous, error) {
	p := &previous{ID: t.PreviousID}
	var errs [6]error
	p.Identity, errs[0] = readIdentity(t.root)
	p.TLS, errs[1] = readFiles(filepath.Join(t.root, node.AgentTLS))
	p.Seal, errs[2] = readFiles(filepath.Join(t.root, render.SealDirectory(t.product)))
	p.Settings, errs[3] = readFiles(filepath.Join(t.root, render.SettingsDirectory(t.product)))
	p.Logs, errs[4] = readFiles(filepath.Join(t.root, logsDirectory))
	p.Proxy, errs[5] = readJSON[proxy.Settings](t.root, proxy.Path)
	if p.Identity.License != nil {
		license, err := text.ReadFile(filepath.Join(t.root, render.LicensePath(t.product)))
		if err != nil {
			return nil, err
		}
		p.License = license
	}
	if settings, on := lastOperator(t.root); on {
		p.Operator = &settings
	}
	return p, errors.Join(errs[:]...)
}

// readFiles returns the files of a directory by their names. The directory need not exist.
func readFiles(directory string) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, name := range namesIn(directory) {
		content, err := text.ReadFileUpTo(filepath.Join(directory, name), node.MaxIdentity)
		if err != nil {
			return nil, err
		}
		files[name] = content
	}
	return files, nil
}

func (p *previous) inputs(config *node.Config) inputs {
	in := inputs{
		material:  p.material(),
		seal:      secretsOf(p.Seal),
		settings:  secretsOf(p.Settings),
		license:   reference.NewSecret(p.License),
		leaders:   p.Identity.Join.Leaders,
		logsCA:    p.Logs["ca.crt"],
		telemetry: p.Identity.Telemetry,
	}
	in.material.From = config.TLS.References()
	return in
}

func (p *previous) material() reference.Material {
	return reference.Material{
		Cert:       p.TLS["tls.crt"],
		Key:        reference.NewSecret(p.TLS["tls.key"]),
		CA:         p.TLS["ca.crt"],
		ClientCert: p.TLS["client.crt"],
		ClientKey:  reference.NewSecret(p.TLS["client.key"]),
	}
}

func secretsOf(files map[string][]byte) map[string]reference.Secret {
	secrets := map[string]reference.Secret{}
	for name, content := range files {
		secrets[name] = reference.NewSecret(content)
	}
	return secrets
}
