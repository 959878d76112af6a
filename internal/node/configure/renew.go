package configure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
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
func Renew(ctx context.Context, o Options, reload func(context.Context) error) (Renewal, error) {
	id, err := readIdentity(o.Root)
	if err != nil {
		return Renewal{}, err
	}
	if _, err := os.Stat(filepath.Join(o.Root, trialPath)); errors.Is(err, fs.ErrNotExist) {
		_ = forgetPrevious(o.Root, o.Server) // The operation that has accepted a trial may not delete the copy.
	}
	document, err := readDocument(o.Root)
	if err != nil {
		return Renewal{}, err
	}
	config, err := parse(o.image(), document)
	if err != nil {
		return Renewal{}, err
	}
	own := addresses{id.APIAddr, id.ClusterAddr}
	in, unread := newInputReader(o, renewing, nil).read(ctx, config, own)
	keyringStore{o.Root, o.Log}.publishEnrolment(ctx, config, own, in)
	if in.materialErr != nil {
		return Renewal{}, unread
	}
	problems := errors.Join(in.notRenewed, in.listenerErr, unread) // The rest is renewed all the same.
	if err := checkRenewed(o.Now(), in.material, id.APIAddr); err != nil {
		return Renewal{}, errors.Join(problems, err)
	}
	warnClients(ctx, o.Log, o.Now(), config, in)
	operatorErr := newOperatorAPI(o, nil).renew(ctx, config, in.material)
	r := renewer{serviceFiles: newServiceFiles(o), log: o.Log, reload: reload}
	err = r.renew(ctx, config, id, in, unread == nil)
	return r.done, errors.Join(problems, err, operatorErr)
}

// renewer replaces the files of services that are running.
type renewer struct {
	serviceFiles
	log    *slog.Logger
	reload func(context.Context) error
	group  owner
	done   Renewal
}

// renew replaces the certificates even if the inputs are not complete, because a certificate must not expire while the
// source of another secret is away.
func (r *renewer) renew(ctx context.Context, config *node.Config, id node.Identity, in inputs, complete bool) error {
	var err error
	r.group, err = lookupOwner(filepath.Join(r.root, "/etc"), r.product.Account)
	if err != nil {
		return err
	}
	r.done.NotAfter = in.expires()
	if complete {
		err = r.renewOthers(ctx, config, id, in)
	} else {
		err = r.renewClientListener(ctx, in)
	}
	if err != nil {
		return err
	}
	return r.renewTLS(ctx, config, id, in.material)
}

// renewTLS replaces the agent's copy last, after the reload, so that the next run repeats a failed reload.
func (r *renewer) renewTLS(ctx context.Context, config *node.Config, id node.Identity, m reference.Material) error {
	files := tlsFiles(m)
	agentsCopy := filepath.Join(r.root, node.AgentTLS)
	if sameFiles(agentsCopy, files) {
		return nil
	}
	if id.CA != string(m.CA) {
		id.CA = string(m.CA)
		if err := writeIdentity(r.root, id); err != nil {
			return err
		}
	}
	if err := r.group.fileset(filepath.Join(r.root, tlsDirectory(r.product)), 0o750, 0o640, files); err != nil {
		return err
	}
	if err := r.reload(ctx); err != nil {
		return fmt.Errorf("cannot reload %s with the new TLS material: %w", r.product.Name, err)
	}
	if err := r.group.fileset(agentsCopy, 0o700, 0o600, files); err != nil {
		return err
	}
	r.done.TLS = true
	r.done.Logs = r.done.Logs || r.shipsLogs(config)
	return nil
}

func (r *renewer) shipsLogs(config *node.Config) bool {
	return config.Logs != nil && r.baked.LogShipping
}

// renewOthers replaces the secrets of the seal, the CA certificates of the log receiver and the licence.
func (r *renewer) renewOthers(ctx context.Context, config *node.Config, id node.Identity, in inputs) (err error) {
	if r.done.Seal, err = r.renewSeal(ctx, config.Seal, id.Seal, in.seal); err != nil {
		return err
	}
	if r.shipsLogs(config) && !sameFiles(filepath.Join(r.root, logsDirectory), logsFiles(config.Logs, in.logsCA)) {
		if err := r.writeLogs(r.group, config.Logs, in.logsCA); err != nil {
			return err
		}
		r.done.Logs = true
	}
	if err := r.renewSettings(ctx, in.settings); err != nil {
		return err
	}
	if config.License != nil {
		return r.renewLicense(ctx, in.license)
	}
	return nil
}

// renewSeal replaces the secrets of the seal, unless its type or options have changed.
func (r *renewer) renewSeal(ctx context.Context, seal node.Seal, started string, secrets map[string]reference.Secret) (bool, error) {
	directory, files := filepath.Join(r.root, render.SealDirectory(r.product)), sealFiles(secrets)
	if sameFiles(directory, files) {
		return false, nil
	}
	if seal.Type != started || !slices.Equal(namesIn(directory), slices.Sorted(maps.Keys(files))) {
		r.log.WarnContext(ctx, "the seal in node.hcl has changed: the change takes effect at the next boot")
		return false, nil
	}
	return true, r.group.fileset(directory, 0o750, 0o640, files)
}

// renewSettings replaces the files of the server block, unless node.hcl now refers to others. At a reload the server
// reads those for Consul again; it reads the CA of a listener's clients only when it starts. A failed reload restores
// the old files, so that the next run repeats both.
func (r *renewer) renewSettings(ctx context.Context, secrets map[string]reference.Secret) error {
	directory, files := filepath.Join(r.root, render.SettingsDirectory(r.product)), sealFiles(secrets)
	names := namesIn(directory)
	if len(files) == 0 || sameFiles(directory, files) || !slices.Equal(names, slices.Sorted(maps.Keys(files))) {
		return nil
	}
	old := map[string][]byte{}
	for _, name := range names {
		content, err := text.ReadFile(directory + "/" + name)
		if err != nil {
			return err
		}
		old[name] = content
	}
	if err := r.group.fileset(directory, 0o750, 0o640, files); err != nil {
		return err
	}
	if err := r.reload(ctx); err != nil {
		err = fmt.Errorf("cannot reload %s with the new files of the server block: %w", r.product.Name, err)
		return errors.Join(err, r.group.fileset(directory, 0o750, 0o640, old))
	}
	r.log.InfoContext(ctx, "the files of the server block or of client_listener were renewed; a new tls_client_ca_file takes effect when the server restarts")
	return nil
}

// renewClientListener replaces only the listener's files, for a renewal that could not read some other reference.
func (r *renewer) renewClientListener(ctx context.Context, in inputs) error {
	files, err := readFiles(filepath.Join(r.root, render.SettingsDirectory(r.product)))
	if err != nil {
		return err
	}
	renewed := maps.Clone(in.settings)
	maps.DeleteFunc(renewed, func(name string, _ reference.Secret) bool {
		return name != serverconfig.ClientsCertFile && name != serverconfig.ClientsKeyFile
	})
	all := secretsOf(files)
	maps.Copy(all, renewed)
	return r.renewSettings(ctx, all)
}

// renewLicense replaces the licence. A failed reload restores the old one, so that the next run repeats both.
func (r *renewer) renewLicense(ctx context.Context, license reference.Secret) error {
	path := filepath.Join(r.root, render.LicensePath(r.product))
	old, err := text.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && bytes.Equal(old, license.Reveal()) {
		return nil // a node without a licence gets one at the next boot, with the setting
	}
	if err != nil {
		return err
	}
	if err := r.group.file(path, license.Reveal()); err != nil {
		return err
	}
	if err := r.reload(ctx); err != nil {
		return errors.Join(fmt.Errorf("cannot reload %s with the new licence: %w", r.product.Name, err), r.group.file(path, old))
	}
	return nil
}
