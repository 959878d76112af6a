package configure

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/validate"
)

const (
	// operatorState is a copy of [node.OperatorDirectory] on the state partition. It keeps the node's own key, and the
	// last good operator block for a boot on which node.hcl cannot be used.
	operatorState = "/var/lib/hostcheck/operator"
	// operatorAccount runs the operator's API.
	operatorAccount = "hostcheck-operator"
	// operatorTimeout is for reading the CA certificates. It is short, because the unit's time is shared.
	operatorTimeout = 8 * time.Second
)

// operatorAPI turns the operator's API on and off, and gives it its key.
type operatorAPI struct {
	root           string
	log            *slog.Logger
	image          node.Image
	port           int
	sets           firewall.Firewall
	reader         reference.Reader
	revocations    revocations
	clientsIssuers []string // of a reload: see [Terms]
}

func newOperatorAPI(o Options, clientsIssuers []string) operatorAPI {
	return operatorAPI{
		root: o.Root, log: o.Log, image: o.image(), port: o.Baked.OperatorPort, sets: o.Firewall, reader: o.reader(),
		revocations: newRevocations(o), clientsIssuers: clientsIssuers,
	}
}

// rescue starts the operator's API although node.hcl is invalid or missing, which is when it is needed most.
// content may be nil. An operator block without a mistake counts, and otherwise the last good one.
func (a operatorAPI) rescue(ctx context.Context, content []byte) error {
	block, clusterCA := node.ParseOperator(content, a.image)
	if block != nil {
		return a.apply(ctx, block, clusterCA)
	}
	if last, ok := lastOperator(a.root); ok {
		a.log.WarnContext(ctx, "the operator's API runs with the last good operator block")
		return a.start(ctx, last)
	}
	return nil
}

// apply turns the operator's API on, or off if block is nil. After an error, the last good block is in effect.
func (a operatorAPI) apply(ctx context.Context, block *node.Operator, clusterCA node.Reference) error {
	if block == nil {
		return a.stop()
	}
	limited, cancel := context.WithTimeout(ctx, operatorTimeout)
	defer cancel()
	last, hasLast := lastOperator(a.root)
	cluster, _ := a.reader.Certificates(limited, clusterCA) // the TLS material's reader reports the error
	last.ClusterCA = cmp.Or(string(cluster), last.ClusterCA)
	ca, err := a.reader.WithCAs([]byte(last.ClusterCA)).Certificates(limited, block.CA)
	if err != nil && hasLast && last.Block.CA == block.CA {
		// An outage of the source reaches all nodes at once, and must not keep their servers down.
		a.log.ErrorContext(ctx, "operator: the last CA certificates stay in use", "error", err)
		ca, err = []byte(last.CA), nil
	}
	if err == nil {
		err = validate.CheckOperatorCA(ca, []byte(last.ClusterCA))
	}
	if err == nil {
		err = checkClientsIssuer(ca, a.clientsIssuers)
	}
	if err == nil {
		return a.start(ctx, node.OperatorSettings{Block: *block, CA: string(ca), ClusterCA: last.ClusterCA})
	}
	if err = fmt.Errorf("operator: ca: %w", err); hasLast {
		err = errors.Join(err, a.start(ctx, last))
	}
	return err
}

// start fills the firewall's set before it writes the settings, which start the service: the gate allows the
// service and its port only while the set has elements.
func (a operatorAPI) start(ctx context.Context, s node.OperatorSettings) error {
	s.Port = a.port
	s.Block.Revoked = withSerials(s.Block.Revoked, a.revocations.held())
	settings, err := encodeOperator(a.root, s)
	if err != nil {
		return err
	}
	if err := a.sets.Replace(firewall.Pair("operators", s.Block.Clients.Prefixes())); err != nil {
		return fmt.Errorf("operator: cannot update the firewall sets: %w", err)
	}
	identity, chain, err := operatorIdentity(a.root, a.ticket(ctx))
	if err == nil {
		err = writeOperator(ctx, a.log, a.root, node.OperatorIdentityFile, identity)
	}
	if err == nil {
		err = writeOperator(ctx, a.log, a.root, node.OperatorSettingsFile, settings)
	}
	if err != nil {
		return fmt.Errorf("operator: %w", err)
	}
	a.log.InfoContext(ctx, "the operator's API is on", "port", s.Port, "key", nodekey.Fingerprint(chain[0]))
	return nil
}

// stop keeps the node's key, for the day when the API is turned on again.
func (a operatorAPI) stop() error {
	if _, on := lastOperator(a.root); !on {
		return nil
	}
	err := errors.Join(os.RemoveAll(filepath.Join(a.root, operatorState+"/"+node.OperatorSettingsFile)),
		os.RemoveAll(filepath.Join(a.root, node.OperatorDirectory+"/"+node.OperatorSettingsFile)))
	if err == nil {
		err = a.sets.Replace(firewall.Pair("operators", nil))
	}
	if err != nil {
		return fmt.Errorf("cannot turn the operator's API off: %w", err)
	}
	return nil
}

// endorse has the node's certificate endorse the node's own key, even if the certificate has expired. Material
// that cannot be used leaves the last endorsement in place.
func (a operatorAPI) endorse(ctx context.Context, m reference.Material) {
	pair, err := tls.X509KeyPair(m.Cert, m.Key.Reveal())
	if _, on := lastOperator(a.root); !on || err != nil {
		return
	}
	identity, _, err := operatorIdentity(a.root, &pair)
	if err == nil {
		err = writeOperator(ctx, a.log, a.root, node.OperatorIdentityFile, identity)
	}
	if err != nil {
		a.log.ErrorContext(ctx, "operator: the node's certificate does not endorse its own key", "error", err)
	}
}

// operatorIdentity returns the node's own key with its chain. It makes a key if there is none, and a new chain only for
// a new endorser.
func operatorIdentity(root string, endorser *tls.Certificate) (identity []byte, chain []*x509.Certificate, err error) {
	for _, identity = range readOperator(root, node.OperatorIdentityFile) {
		key, chain, err := nodekey.Unbundle(identity)
		if err != nil {
			continue
		}
		if endorser == nil || slices.EqualFunc(chain[1:], endorser.Certificate, func(c *x509.Certificate, der []byte) bool {
			return slices.Equal(c.Raw, der)
		}) {
			return identity, chain, nil
		}
		return nodekey.Bundle(key, endorser)
	}
	key, err := nodekey.New()
	if err != nil {
		return nil, nil, err
	}
	return nodekey.Bundle(key, endorser)
}

// lastOperator returns the settings that are in effect, or else those of an earlier boot.
func lastOperator(root string) (node.OperatorSettings, bool) {
	for _, content := range readOperator(root, node.OperatorSettingsFile) {
		if s, err := node.ParseOperatorSettings(content); err == nil {
			return s, true
		}
	}
	return node.OperatorSettings{}, false
}

// encodeOperator keeps the unknown fields of the last settings. It replaces settings of a later version, because they
// follow from node.hcl, and because nobody could repair a node without the API.
func encodeOperator(root string, s node.OperatorSettings) ([]byte, error) {
	for _, previous := range readOperator(root, node.OperatorSettingsFile) {
		if content, err := node.OperatorSettingsFormat.Encode(s, previous); err == nil {
			return content, nil
		}
	}
	return node.OperatorSettingsFormat.Encode(s, nil)
}

// readOperator returns the copies of a file that can be read, the service's first.
func readOperator(root string, name string) (copies [][]byte) {
	for _, dir := range []string{node.OperatorDirectory, operatorState} {
		if content, err := text.ReadFile(filepath.Join(root, dir+"/"+name)); err == nil {
			copies = append(copies, content)
		}
	}
	return copies
}

// writeOperator replaces a file of the service and its copy. The API also has to work on a full disk, so a copy that
// cannot be written is only logged.
func writeOperator(ctx context.Context, log *slog.Logger, root string, name string, content []byte) error {
	kept := filepath.Join(root, operatorState+"/"+name)
	if old, _ := text.ReadFile(kept); !slices.Equal(old, content) {
		err := errors.Join(os.MkdirAll(filepath.Dir(filepath.Dir(kept)), 0o755), os.MkdirAll(filepath.Dir(kept), 0o700))
		if err == nil {
			err = atomicfile.WriteFile(kept, content, 0o600, atomicfile.Durable)
		}
		if err != nil {
			log.WarnContext(ctx, "operator: cannot keep a file for the next boot", "error", err)
			if name == node.OperatorSettingsFile {
				_ = os.Remove(kept) // an older block may accept a certificate that has been revoked since
			}
		}
	}
	group, err := lookupOwner(filepath.Join(root, "/etc"), operatorAccount)
	dir := filepath.Join(root, node.OperatorDirectory)
	if err == nil {
		err = errors.Join(os.MkdirAll(filepath.Dir(dir), 0o755), group.directory(dir))
	}
	if err != nil {
		return err
	}
	return group.file(filepath.Join(dir, name), content)
}

// renew reads the operators' CA again, and endorses the node's key with the renewed certificate.
func (a operatorAPI) renew(ctx context.Context, config *node.Config, m reference.Material) error {
	last, on := lastOperator(a.root)
	if !on || config.Operator == nil || config.Operator.CA != last.Block.CA {
		return nil
	}
	a.endorse(ctx, m)
	ca, err := a.reader.WithCAs(m.CA).Certificates(ctx, last.Block.CA)
	if err == nil {
		err = validate.CheckOperatorCA(ca, m.CA)
	}
	if last.ClusterCA = string(m.CA); err == nil {
		last.CA = string(ca)
	} else {
		err = fmt.Errorf("operator: ca: the last CA certificates stay in use: %w", err)
	}
	settings, encodeErr := encodeOperator(a.root, last)
	if encodeErr != nil {
		return encodeErr
	}
	return errors.Join(err, writeOperator(ctx, a.log, a.root, node.OperatorSettingsFile, settings))
}

// ticket returns the key that endorses the own key of a new node, or nil. It never replaces an earlier endorsement.
func (a operatorAPI) ticket(ctx context.Context) *tls.Certificate {
	if hasKey := len(readOperator(a.root, node.OperatorIdentityFile)) > 0; hasKey {
		return nil
	}
	const maxTicket = 4 << 10
	content, err := a.reader.Read(ctx, "credential:"+node.CredentialTicket, maxTicket)
	if err != nil {
		return nil // Only imagebuild rack provides a ticket.
	}
	ticket, err := tls.X509KeyPair(content, content)
	if err != nil {
		a.log.WarnContext(ctx, "operator: cannot use the credential "+node.CredentialTicket, "error", err)
		return nil
	}
	return &ticket
}
