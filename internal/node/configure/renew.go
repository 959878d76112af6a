package configure

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// Renewal is the result of Renew.
type Renewal struct {
	TLS      bool      // the server and the agent have new TLS material
	Logs     bool      // the log shipper must be restarted for its new certificates
	Seal     bool      // the seal has new secrets, which the server reads when it restarts
	NotAfter time.Time // of the node's certificate
}

// Renew reads the references of node.hcl again. New TLS material replaces the old if it is valid, and reload makes the server use it; the agent
// notices it by itself. Invalid material is an error, and the old stays in use. Other changes of node.hcl wait for the next boot.
//
// The agent's copy is replaced last, after the reload, so that the next run repeats a failed reload.
func Renew(ctx context.Context, o Options, reload func(context.Context) error) (done Renewal, err error) {
	o.renewing = true
	id, err := o.readIdentity()
	if err != nil {
		return Renewal{}, err
	}
	if _, err := os.Stat(o.path(trialPath)); errors.Is(err, fs.ErrNotExist) {
		_ = o.forgetPrevious() // The operation that has accepted a trial may not delete the copy.
	}
	document, err := o.readDocument()
	if err != nil {
		return Renewal{}, err
	}
	config, err := o.parse(document)
	if err != nil {
		return Renewal{}, err
	}
	own := addresses{id.APIAddr, id.ClusterAddr}
	in, unread := o.read(ctx, config, own)
	o.publishEnrolment(ctx, config, own, in)
	if in.materialErr != nil {
		return Renewal{}, unread
	}
	defer func() { err = errors.Join(in.notRenewed, in.listenerErr, unread, err) }() // the rest is renewed all the same
	if err := o.checkRenewed(in.material, id.APIAddr); err != nil {
		return Renewal{}, err
	}
	o.warnClients(ctx, config, in)
	operatorErr := o.renewOperator(ctx, config, in.material)
	defer func() { err = errors.Join(err, operatorErr) }()
	group, err := lookupOwner(o.path("/etc"), o.Server.Account)
	if err != nil {
		return Renewal{}, err
	}
	done = Renewal{NotAfter: in.expires()}
	// The certificate must not expire because the source of another secret is away.
	if unread == nil {
		err = o.renewOthers(ctx, group, config, id, in, reload, &done)
	} else {
		err = o.renewClientListener(ctx, group, in, reload)
	}
	if err != nil {
		return done, err
	}
	files := tlsFiles(in.material)
	if sameFiles(o.path(node.AgentTLS), files) {
		return done, nil
	}
	if id.CA != string(in.material.CA) {
		id.CA = string(in.material.CA)
		if err := o.writeIdentity(id); err != nil {
			return done, err
		}
	}
	if err := group.fileset(o.path(tlsDirectory(o.Server)), 0o750, 0o640, files); err != nil {
		return done, err
	}
	if err := reload(ctx); err != nil {
		return done, fmt.Errorf("cannot reload %s with the new TLS material: %w", o.Server.Name, err)
	}
	if err := group.fileset(o.path(node.AgentTLS), 0o700, 0o600, files); err != nil {
		return done, err
	}
	done.TLS = true
	done.Logs = done.Logs || config.Logs != nil && o.Baked.LogShipping
	return done, nil
}

// renewOthers replaces the secrets of the seal, the CA certificates of the log receiver and the licence.
func (o Options) renewOthers(ctx context.Context, group owner, config *node.Config, id node.Identity, in inputs, reload func(context.Context) error, done *Renewal) (err error) {
	if done.Seal, err = o.renewSeal(ctx, group, config.Seal, id.Seal, in.seal); err != nil {
		return err
	}
	if config.Logs != nil && o.Baked.LogShipping && !sameFiles(o.path(logsDirectory), logsFiles(config.Logs, in.logsCA)) {
		if err := o.writeLogs(group, config.Logs, in.logsCA); err != nil {
			return err
		}
		done.Logs = true
	}
	if err := o.renewSettings(ctx, group, in.settings, reload); err != nil {
		return err
	}
	if config.License != nil {
		return o.renewLicense(ctx, group, in.license, reload)
	}
	return nil
}

// checkRenewed treats warnings as errors: by now the clock is synchronized, and the old material works.
func (o Options) checkRenewed(m reference.Material, apiAddr string) error {
	warnings, err := reference.CheckTLS(m, []string{node.Host(apiAddr)}, o.Now())
	for _, w := range warnings {
		err = errors.Join(err, errors.New(w))
	}
	if err != nil {
		return fmt.Errorf("the new TLS material is invalid, the old one stays in use: %w", err)
	}
	return nil
}

// renewSeal replaces the secrets of the seal, unless its type or options have changed.
func (o Options) renewSeal(ctx context.Context, group owner, seal node.Seal, started string, secrets map[string]reference.Secret) (bool, error) {
	directory, files := o.path(sealDirectory(o.Server)), sealFiles(secrets)
	if sameFiles(directory, files) {
		return false, nil
	}
	if seal.Type != started || !slices.Equal(namesIn(directory), slices.Sorted(maps.Keys(files))) {
		o.Log.WarnContext(ctx, "the seal in node.hcl has changed: the change takes effect at the next boot")
		return false, nil
	}
	return true, group.fileset(directory, 0o750, 0o640, files)
}

func (o Options) readIdentity() (node.Identity, error) {
	var id node.Identity
	content, err := text.ReadFile(o.path(node.IdentityPath))
	if errors.Is(err, fs.ErrNotExist) {
		return id, hints.With(errors.New("this node is not configured"), "check why hostcheck-configure.service fails; imagebuild node logs, or journalctl, shows its log")
	}
	if err == nil {
		err = json.Unmarshal(content, &id)
	}
	if err != nil {
		return id, fmt.Errorf("cannot read "+node.IdentityPath+": %w", err)
	}
	return id, nil
}

// sameFiles reports whether a directory has exactly these files.
func sameFiles(directory string, files map[string][]byte) bool {
	if !slices.Equal(namesIn(directory), slices.Sorted(maps.Keys(files))) {
		return false
	}
	for name, want := range files {
		got, err := text.ReadFile(filepath.Join(directory, name))
		if err != nil || !bytes.Equal(got, want) {
			return false
		}
	}
	return true
}

func namesIn(directory string) []string {
	entries, err := os.ReadDir(directory) // sorted
	if err != nil {
		return nil
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}
