package configure

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// orderedSecret is the name in the node's store of the last key and chain from ACME, in PEM. With it, clients can
// connect after a power cut although the authority is still down.
const orderedSecret = "client-listener.pem"

// clientListener finds the certificate of the block client_listener, for one run.
type clientListener struct {
	root      string
	log       *slog.Logger
	now       func() time.Time
	mode      mode
	issue     IssueFunc
	directory string // of the server block's files

	block  *node.ClientListener
	reader reference.Reader
	ca     []byte
}

// read adds the listener's files to those of the server block. It cannot fail, because a problem with this
// certificate reaches all nodes at once. Without any other certificate, the listener gets the node's own.
func (l *clientListener) read(ctx context.Context, reader reference.Reader, block *node.ClientListener, in *inputs) {
	if isOrdered := block != nil && block.ACME != nil; !isOrdered && !exists(l.root, trialPath) {
		_ = keystore.Store{Root: l.root}.Remove(orderedSecret) // The next run tries again.
	}
	if block == nil {
		return
	}
	l.block = block
	l.reader = reader
	m, problem := l.find(ctx)
	if m.Cert == nil {
		m = in.material
	}
	in.settings[serverconfig.ClientsCertFile] = reference.NewSecret(m.Cert)
	in.settings[serverconfig.ClientsKeyFile] = m.Key
	if problem != nil {
		in.listenerErr = fmt.Errorf("client_listener: %w", problem)
	}
}

// find returns the best material, which may be empty, and why it is not the one that the block asks for.
func (l *clientListener) find(ctx context.Context) (reference.Material, error) {
	var err error
	l.ca, err = l.reader.Certificates(ctx, l.block.CA)
	if err != nil {
		return l.inUse(), err
	}
	l.reader = l.reader.WithCAs(l.ca)
	if l.block.ACME != nil {
		return l.order(ctx)
	}
	cert, key, err := l.reader.Pair(ctx, l.block.Cert, l.block.Key)
	if err != nil {
		return l.best(l.inUse()), err
	}
	offered := l.materialOf(cert, key)
	return l.best(offered, l.inUse()), l.block.Check(offered, l.now())
}

// order asks the authority only if it must. A boot or a reload leaves a certificate that is merely due to the next renewal.
func (l *clientListener) order(ctx context.Context) (reference.Material, error) {
	store := keystore.Store{Root: l.root}
	content, err := store.Read(orderedSecret)
	if errors.Is(err, keystore.ErrLocked) {
		return l.best(l.inUse()), err
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		l.log.WarnContext(ctx, "client_listener: the stored certificate is unusable", "error", err)
	}
	known := l.best(l.splitStored(content), l.inUse())
	isValid := l.block.Check(known, l.now()) == nil
	if isValid && (l.mode != renewing || !l.isDue(known)) {
		return known, nil
	}
	cert, key, err := l.issue(ctx, node.Issuer{ACME: l.block.ACME}, l.reader, l.block.Names)
	if err != nil {
		return known, err
	}
	issued := l.materialOf(cert, key)
	if err := l.block.Check(issued, time.Time{}); err != nil {
		return known, err
	}
	return issued, store.Write(orderedSecret, slices.Concat(key.Reveal(), cert))
}

// best returns the first valid candidate, or else the first one of which only the dates are wrong.
func (l *clientListener) best(candidates ...reference.Material) reference.Material {
	for _, at := range []time.Time{l.now(), {}} {
		for _, m := range candidates {
			if l.block.Check(m, at) == nil {
				return m
			}
		}
	}
	return reference.Material{}
}

func (l *clientListener) isDue(m reference.Material) bool {
	chain, err := certificates.Parse(m.Cert)
	return err != nil || !l.now().Before(renewalTime(chain[0]))
}

func (l *clientListener) materialOf(cert []byte, key reference.Secret) reference.Material {
	return reference.Material{Cert: cert, Key: key, CA: l.ca, From: l.block.References()}
}

func (l *clientListener) splitStored(content []byte) reference.Material {
	key, chain := pem.Decode(content)
	if key == nil {
		return reference.Material{}
	}
	return l.materialOf(chain, reference.NewSecret(pem.EncodeToMemory(key)))
}

// inUse is empty on the first run of a boot.
func (l *clientListener) inUse() reference.Material {
	cert, certErr := text.ReadFile(l.directory + "/" + serverconfig.ClientsCertFile)
	key, keyErr := text.ReadFile(l.directory + "/" + serverconfig.ClientsKeyFile)
	if certErr != nil || keyErr != nil {
		return reference.Material{}
	}
	return l.materialOf(cert, reference.NewSecret(key))
}
