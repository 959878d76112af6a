package configure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/text"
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
func (o Options) previousPath() string { return o.Server.Run + "/previous.json.copy" }

// maxPrevious leaves room for the other files beside the largest identity.
const maxPrevious = 4 * node.MaxIdentity

// rememberPrevious returns the copy for this trial, and makes it before the trial's first run changes anything. It
// returns nil outside a trial, and on a node that is not configured.
func (o Options) rememberPrevious() (*previous, error) {
	if o.trial == nil || o.trial.Previous == nil {
		return nil, o.forgetPrevious()
	}
	p := &previous{}
	content, err := text.ReadFileUpTo(o.path(o.previousPath()), maxPrevious)
	if err == nil && json.Unmarshal(content, p) == nil && p.ID == o.trial.PreviousID {
		return p, nil
	}
	if _, err := os.Stat(o.path(o.Server.Config)); errors.Is(err, fs.ErrNotExist) {
		return nil, nil // No run has reached its end.
	}
	if p, err = o.inUse(); err != nil {
		return nil, fmt.Errorf("cannot copy the certificates and secrets in use: %w", err)
	}
	return p, writeJSON(o.Root, o.previousPath(), p)
}

func (o Options) forgetPrevious() error {
	if err := os.Remove(o.path(o.previousPath())); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// inUse reads what earlier runs and renewals have written.
func (o Options) inUse() (*previous, error) {
	p := &previous{ID: o.trial.PreviousID}
	var errs [6]error
	p.Identity, errs[0] = readIdentity(o.Root)
	p.TLS, errs[1] = readFiles(o.path(node.AgentTLS))
	p.Seal, errs[2] = readFiles(o.path(render.SealDirectory(o.Server)))
	p.Settings, errs[3] = readFiles(o.path(render.SettingsDirectory(o.Server)))
	p.Logs, errs[4] = readFiles(o.path(logsDirectory))
	p.Proxy, errs[5] = readJSON[proxy.Settings](o.Root, proxy.Path)
	if p.Identity.License != nil {
		license, err := text.ReadFile(o.path(render.LicensePath(o.Server)))
		if err != nil {
			return nil, err
		}
		p.License = license
	}
	if settings, on := lastOperator(o.Root); on {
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

// restores reports whether this run takes its certificates and secrets from the copy.
func (o Options) restores() bool { return o.returning() && o.previous != nil }

// inputsOfRun returns the values of the references for [Run].
func (o Options) inputsOfRun(ctx context.Context, config *node.Config, own addresses) (inputs, error) {
	if o.restores() {
		return o.previous.inputs(config), nil
	}
	in, err := o.read(ctx, config, own)
	if in.materialErr != nil {
		return in, err
	}
	refusal := errors.Join(o.checkTriedTLS(config, in.material, own.api), o.checkTriedClientListener(config.ClientListener, in.listenerErr))
	if refusal != nil {
		return inputs{}, errors.Join(refusal, err)
	}
	return in, err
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

// operatorOfRun turns the operator's API on or off for [Run]. A return from a trial restores its settings, but then
// reads the CA certificates again if it can: the removal of a CA is a revocation, which a failed reload must not undo.
func (o Options) operatorOfRun(ctx context.Context, config *node.Config) error {
	if !o.restores() || o.previous.Operator == nil {
		return o.operatorAPI().apply(ctx, config.Operator, config.TLS.CA)
	}
	if err := o.operatorAPI().start(ctx, *o.previous.Operator); err != nil {
		return err
	}
	if err := o.operatorAPI().apply(ctx, config.Operator, config.TLS.CA); err != nil {
		o.Log.WarnContext(ctx, "operator: the previous CA certificates stay in use", "error", err)
	}
	return nil
}

func (o Options) operatorAPI() operatorAPI {
	if o.trial == nil {
		return newOperatorAPI(o, nil)
	}
	return newOperatorAPI(o, o.trial.Terms.Issuers)
}
