package configure

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// Only configure handles the keyring. The operator's API exchanges these two files with it, and neither contains a secret.
const (
	enrolmentPath = "/run/hostcheck/enrolment.json"
	orderPath     = "/run/hostcheck/certificate-order.json"
)

// Enrolment is what the last run or renewal has found on a node with issuer "cluster".
type Enrolment struct {
	Cluster  string   `json:"cluster"`
	Names    []string `json:"names"`
	Unlisted []string `json:"unlisted"` // see [keyring.Pair.Unlisted]
	CA       []byte   `json:"ca"`       // in PEM
	Current  []byte   `json:"current"`  // the chain in PEM; nil: the node waits for one
	Request  []byte   `json:"request"`  // in DER; nil: the node cannot keep a key
	Problem  string   `json:"problem"`  // why there is no new certificate, or no request
	Hint     string   `json:"hint,omitempty"`
}

// ReadEnrolment returns nil if the node has another issuer, or if configure has not got far enough.
func ReadEnrolment(root string) (*Enrolment, error) {
	return readJSON[Enrolment](root, enrolmentPath)
}

// publishEnrolment only logs its failure, which must not keep the server down.
func (s keyringStore) publishEnrolment(ctx context.Context, config *node.Config, own addresses, in inputs) {
	var err error
	switch {
	case config.TLS.ClusterIssuer() == nil:
		err = os.RemoveAll(filepath.Join(s.root, enrolmentPath))
	case len(in.material.CA) > 0:
		err = writeJSON(s.root, enrolmentPath, s.enrolment(ctx, config, own, in))
	}
	if err != nil {
		s.log.ErrorContext(ctx, "cannot update the signing request for the operator's API", "error", err)
	}
}

func (s keyringStore) enrolment(ctx context.Context, config *node.Config, own addresses, in inputs) Enrolment {
	e := Enrolment{Cluster: config.Cluster.Name, Names: certificateNames(config, own), CA: in.material.CA, Current: in.material.Cert}
	ring, err := s.withNextKey(ctx)
	if err == nil {
		e.Request, err = issue.Request(ring.Next, e.Names)
	}
	if current, err := certificates.Parse(e.Current); err == nil {
		e.Unlisted = ring.Unlisted(current, e.Names)
	}
	if problem := errors.Join(err, in.materialErr, in.notRenewed); problem != nil {
		e.Problem = problem.Error()
		e.Hint = hints.Of(problem)
	}
	return e
}

// withNextKey makes and stores the key for a request, unless there is one.
func (s keyringStore) withNextKey(ctx context.Context) (keyring.Keyring, error) {
	lock, err := s.lock(ctx)
	if err != nil {
		return keyring.Keyring{}, err
	}
	defer lock.Close()
	ring, err := s.read(ctx)
	if err != nil || ring.Next != nil {
		return ring, err
	}
	if ring.Next, err = nodekey.New(); err != nil {
		return ring, err
	}
	return ring, s.write(ring)
}

// Check returns why the node would refuse to install a chain.
func (e *Enrolment) Check(chain []*x509.Certificate, now time.Time) error {
	if !chain[0].IsCA && !e.hasKeyOf(chain[0]) { // A chain in the wrong order gets its own message.
		return keyring.ErrOtherKey
	}
	return keyring.Needs{Names: e.Names, CA: e.CA, Now: now}.Check(chain)
}

func (e *Enrolment) hasKeyOf(cert *x509.Certificate) bool {
	if request, err := x509.ParseCertificateRequest(e.Request); err == nil && keyring.Certifies(cert, request.PublicKey) {
		return true
	}
	current, err := certificates.Parse(e.Current)
	return err == nil && keyring.Certifies(cert, current[0].PublicKey)
}

// Order asks the next run or renewal for another certificate.
type Order struct {
	Chain []byte `json:"chain"` // to install, in PEM
	Renew bool   `json:"renew"` // even if the certificate is not due
}

// Place replaces any earlier order.
func (order Order) Place(root string) error { return writeJSON(root, orderPath, order) }

// WithdrawOrder removes an order that no run has executed, and reports whether there was one.
func WithdrawOrder(root string) bool { return os.Remove(filepath.Join(root, orderPath)) == nil }

// keyringLockPath keeps a run and a renewal from overwriting each other's keys.
const keyringLockPath = "/run/hostcheck/keyring.lock"

// keyringStore keeps the keys and certificates of a node with issuer "cluster".
type keyringStore struct {
	root string
	log  *slog.Logger
}

// lock holds the lock until the file is closed.
func (s keyringStore) lock(ctx context.Context) (*os.File, error) {
	path := filepath.Join(s.root, keyringLockPath)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	lock, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	err = wait.Every(100*time.Millisecond).For(readTimeout).Retry(ctx, func() error { return filelock.Try(lock) })
	if err != nil {
		lock.Close()
		return nil, fmt.Errorf("cannot lock %s: %w", keyringLockPath, err)
	}
	return lock, nil
}

// read begins anew if the keyring is damaged, so that an operator can give the node another certificate.
func (s keyringStore) read(ctx context.Context) (keyring.Keyring, error) {
	content, err := keystore.Store{Root: s.root}.Read(keyring.Secret)
	if errors.Is(err, fs.ErrNotExist) {
		return keyring.Keyring{}, nil
	}
	if _, cannotOpen := errors.AsType[*fs.PathError](err); cannotOpen || errors.Is(err, keystore.ErrLocked) {
		return keyring.Keyring{}, fmt.Errorf("cannot read the node's key: %w", err)
	}
	var ring keyring.Keyring
	if err == nil {
		ring, err = keyring.Decode(content)
	}
	if errors.Is(err, stored.ErrNewer) {
		return keyring.Keyring{}, fmt.Errorf("cannot read the node's key: %w", err)
	}
	if err != nil {
		s.log.ErrorContext(ctx, "the node's stored key is damaged, so it makes a new one", "error", err)
		return keyring.Keyring{}, nil
	}
	return ring, nil
}

func (s keyringStore) write(ring keyring.Keyring) error {
	store := keystore.Store{Root: s.root}
	previous, _ := store.Read(keyring.Secret) // A damaged keyring is replaced.
	content, err := ring.Replace(previous)
	if err == nil {
		err = store.Write(keyring.Secret, content.Reveal())
	}
	if err != nil {
		return fmt.Errorf("cannot keep the node's key: %w", err)
	}
	return nil
}
