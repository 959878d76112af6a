package configure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/source"
)

// trialRun is the part of [Run] in a [Trial]: it chooses the node.hcl to try, refuses what would harm the node, and keeps
// what the return needs.
type trialRun struct {
	*Trial
	copy *previous // nil: the node was not configured when the trial began

	image       node.Image
	product     server.Product
	now         func() time.Time
	kept        keptFile
	revocations revocations
	network     network
}

// try returns the node.hcl of the trial, and notes in the trial what it has found. k is in use instead of the source's
// file, or nil. ignores says that there is an unverified file, which has to outlast the trial.
func (t *trialRun) try(ctx context.Context, e examiner, k *kept, ignores bool) (source.Document, error) {
	tried := e.found
	t.Source = node.Digest(e.found.Content)
	var sent *kept // what the node keeps if the trial is accepted
	switch {
	case t.Sent != nil:
		tried = source.Document{Source: "the node.hcl that was sent", Content: t.Sent}
		if _, apiIsOn := lastOperator(t.root); apiIsOn { // Otherwise no admin can have sent it.
			t.Tags = e.source.tags(t.keptSent())
		}
		if node.Digest(t.Sent) != t.Source {
			sent = new(t.keptSent())
		}
	case k != nil && k.Sent && !t.Forget:
		tried = source.Document{Source: node.KeptConfigPath, Content: k.Content}
		sent = k
	case ignores:
		t.Noted.IfAccepted = append(t.Noted.IfAccepted, node.IgnoredNotice)
	default:
		t.FromSource = true
	}
	t.revocations.hold(ctx, tried.Content)
	t.revocations.release(ctx, t.Previous)
	if hidesRevocations(t.image, tried) {
		t.Noted.IfFailed = append(t.Noted.IfFailed,
			"the new file's operator block cannot be read, so revocations that it adds are not in force")
	}

	// This comes before the previous file is kept, because the next boot is to use a source that has another network.
	if config, invalid := parse(t.image, tried); invalid == nil && !t.mayChangeNetwork() { // A later step reports what is wrong.
		if err := t.network.checkUnchanged(config.Network); err != nil {
			return tried, err
		}
	}
	if err := t.keepPrevious(e, k); err != nil {
		return tried, err
	}
	if err := t.checkTried(tried); err != nil {
		return tried, err
	}
	if sent != nil {
		return tried, t.checkLasts(e, *sent)
	}
	return tried, nil
}

// keepPrevious makes the previous node.hcl that of the next boot, or warns that it cannot. k is the file that is kept
// already, or nil.
func (t *trialRun) keepPrevious(e examiner, k *kept) error {
	if !t.differsFromPrevious(e.found) {
		return nil
	}
	if k == nil {
		k = &kept{Content: t.Previous, Instead: t.Source, Voucher: t.Terms.Vouchers[configsig.Previous]}
		if err := t.kept.keep(k); err != nil {
			return err
		}
	}
	if why := e.atNextBoot(*k); why != nil {
		t.Noted.IfFailed = append(t.Noted.IfFailed,
			"correct the source's node.hcl before the next boot, which would not use the previous file: "+hints.Line(why))
	}
	return nil
}

// noteUsed records which of the differing credentials the node.hcl of the trial refers to.
func (t *trialRun) noteUsed(tried source.Document) {
	config, invalid := parse(t.image, tried)
	if invalid != nil {
		return // A later step reports what is wrong.
	}
	isUnused := func(name string) bool { return !refersTo(config, name) }
	t.Used = slices.DeleteFunc(slices.Clone(t.Differing), isUnused)
	if l := config.ClientListener; l != nil && l.ACME == nil {
		t.Checked = l.Credentials()
	}
}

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
