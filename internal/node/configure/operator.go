package configure

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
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

// rescueOperator starts the operator's API although node.hcl is invalid or missing, which is when it is needed most.
// content may be nil. An operator block without a mistake counts, and otherwise the last good one.
func (o Options) rescueOperator(ctx context.Context, content []byte) error {
	block, clusterCA := node.ParseOperator(content, o.image())
	if block != nil {
		return o.applyOperator(ctx, block, clusterCA)
	}
	if last, ok := o.lastOperator(); ok && o.Baked.OperatorPort != 0 {
		o.Log.WarnContext(ctx, "the operator's API runs with the last good operator block")
		return o.startOperator(ctx, last)
	}
	return nil
}

// applyOperator turns the operator's API on, or off if block is nil. After an error, the last good block is in effect.
func (o Options) applyOperator(ctx context.Context, block *node.Operator, clusterCA node.Reference) error {
	if block == nil {
		return o.stopOperator()
	}
	if o.Baked.OperatorPort == 0 {
		return nil // package preflight refuses the block
	}
	limited, cancel := context.WithTimeout(ctx, operatorTimeout)
	defer cancel()
	last, hasLast := o.lastOperator()
	cluster, _ := o.reader().Certificates(limited, clusterCA) // the TLS material's reader reports the error
	last.ClusterCA = cmp.Or(string(cluster), last.ClusterCA)
	ca, err := o.reader().WithCAs([]byte(last.ClusterCA)).Certificates(limited, block.CA)
	if err != nil && hasLast && last.Block.CA == block.CA {
		// An outage of the source reaches all nodes at once, and must not keep their servers down.
		o.Log.ErrorContext(ctx, "operator: the last CA certificates stay in use", "error", err)
		ca, err = []byte(last.CA), nil
	}
	if err == nil {
		err = validate.CheckOperatorCA(ca, []byte(last.ClusterCA))
	}
	if err == nil {
		err = o.checkTriedOperatorCA(ca)
	}
	if err == nil {
		return o.startOperator(ctx, node.OperatorSettings{Block: *block, CA: string(ca), ClusterCA: last.ClusterCA})
	}
	if err = fmt.Errorf("operator: ca: %w", err); hasLast {
		err = errors.Join(err, o.startOperator(ctx, last))
	}
	return err
}

// startOperator fills the firewall's set before it writes the settings, which start the service: the gate allows the
// service and its port only while the set has elements.
func (o Options) startOperator(ctx context.Context, s node.OperatorSettings) error {
	s.Port = o.Baked.OperatorPort
	s.Block.Revoked = withSerials(s.Block.Revoked, o.heldRevocations())
	settings, err := o.encodeOperator(s)
	if err != nil {
		return err
	}
	if err := o.Firewall.Replace(firewall.Pair("operators", s.Block.Clients.Prefixes())); err != nil {
		return fmt.Errorf("operator: cannot update the firewall sets: %w", err)
	}
	identity, chain, err := o.operatorIdentity(o.ticket(ctx))
	if err == nil {
		err = o.writeOperator(ctx, node.OperatorIdentityFile, identity)
	}
	if err == nil {
		err = o.writeOperator(ctx, node.OperatorSettingsFile, settings)
	}
	if err != nil {
		return fmt.Errorf("operator: %w", err)
	}
	o.Log.InfoContext(ctx, "the operator's API is on", "port", s.Port, "key", nodekey.Fingerprint(chain[0]))
	return nil
}

// stopOperator keeps the node's key, for the day when the API is turned on again.
func (o Options) stopOperator() error {
	if _, on := o.lastOperator(); !on {
		return nil
	}
	err := errors.Join(os.RemoveAll(o.path(operatorState+"/"+node.OperatorSettingsFile)),
		os.RemoveAll(o.path(node.OperatorDirectory+"/"+node.OperatorSettingsFile)))
	if err == nil {
		err = o.Firewall.Replace(firewall.Pair("operators", nil))
	}
	if err != nil {
		return fmt.Errorf("cannot turn the operator's API off: %w", err)
	}
	return nil
}

// endorseOperator has the node's certificate endorse the node's own key, even if the certificate has expired. Material
// that cannot be used leaves the last endorsement in place.
func (o Options) endorseOperator(ctx context.Context, m reference.Material) {
	pair, err := tls.X509KeyPair(m.Cert, m.Key.Reveal())
	if _, on := o.lastOperator(); !on || err != nil {
		return
	}
	identity, _, err := o.operatorIdentity(&pair)
	if err == nil {
		err = o.writeOperator(ctx, node.OperatorIdentityFile, identity)
	}
	if err != nil {
		o.Log.ErrorContext(ctx, "operator: the node's certificate does not endorse its own key", "error", err)
	}
}

// operatorIdentity returns the node's own key with its chain. It makes a key if there is none, and a new chain only for
// a new endorser.
func (o Options) operatorIdentity(endorser *tls.Certificate) (identity []byte, chain []*x509.Certificate, err error) {
	for _, identity = range o.readOperator(node.OperatorIdentityFile) {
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
func (o Options) lastOperator() (node.OperatorSettings, bool) {
	for _, content := range o.readOperator(node.OperatorSettingsFile) {
		if s, err := node.ParseOperatorSettings(content); err == nil {
			return s, true
		}
	}
	return node.OperatorSettings{}, false
}

// encodeOperator keeps the unknown fields of the last settings. It replaces settings of a later version, because they
// follow from node.hcl, and because nobody could repair a node without the API.
func (o Options) encodeOperator(s node.OperatorSettings) ([]byte, error) {
	for _, previous := range o.readOperator(node.OperatorSettingsFile) {
		if content, err := node.OperatorSettingsFormat.Encode(s, previous); err == nil {
			return content, nil
		}
	}
	return node.OperatorSettingsFormat.Encode(s, nil)
}

// readOperator returns the copies of a file that can be read, the service's first.
func (o Options) readOperator(name string) (copies [][]byte) {
	for _, dir := range []string{node.OperatorDirectory, operatorState} {
		if content, err := text.ReadFile(o.path(dir + "/" + name)); err == nil {
			copies = append(copies, content)
		}
	}
	return copies
}

// writeOperator replaces a file of the service and its copy. The API also has to work on a full disk, so a copy that
// cannot be written is only logged.
func (o Options) writeOperator(ctx context.Context, name string, content []byte) error {
	kept := o.path(operatorState + "/" + name)
	if old, _ := text.ReadFile(kept); !slices.Equal(old, content) {
		err := errors.Join(os.MkdirAll(filepath.Dir(filepath.Dir(kept)), 0o755), os.MkdirAll(filepath.Dir(kept), 0o700))
		if err == nil {
			err = atomicfile.WriteFile(kept, content, 0o600, atomicfile.Durable)
		}
		if err != nil {
			o.Log.WarnContext(ctx, "operator: cannot keep a file for the next boot", "error", err)
			if name == node.OperatorSettingsFile {
				_ = os.Remove(kept) // an older block may accept a certificate that has been revoked since
			}
		}
	}
	group, err := lookupOwner(o.path("/etc"), operatorAccount)
	dir := o.path(node.OperatorDirectory)
	if err == nil {
		err = errors.Join(os.MkdirAll(filepath.Dir(dir), 0o755), group.directory(dir))
	}
	if err != nil {
		return err
	}
	return group.file(filepath.Join(dir, name), content)
}

// renewOperator reads the operators' CA again, and endorses the node's key with the renewed certificate.
func (o Options) renewOperator(ctx context.Context, config *node.Config, m reference.Material) error {
	last, on := o.lastOperator()
	if !on || config.Operator == nil || config.Operator.CA != last.Block.CA {
		return nil
	}
	o.endorseOperator(ctx, m)
	ca, err := o.reader().WithCAs(m.CA).Certificates(ctx, last.Block.CA)
	if err == nil {
		err = validate.CheckOperatorCA(ca, m.CA)
	}
	if last.ClusterCA = string(m.CA); err == nil {
		last.CA = string(ca)
	} else {
		err = fmt.Errorf("operator: ca: the last CA certificates stay in use: %w", err)
	}
	settings, encodeErr := o.encodeOperator(last)
	if encodeErr != nil {
		return encodeErr
	}
	return errors.Join(err, o.writeOperator(ctx, node.OperatorSettingsFile, settings))
}
