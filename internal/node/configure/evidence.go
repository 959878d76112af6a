package configure

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/source"
)

// errNoOperatorsCA means that the node can tell neither that a voucher is genuine nor that it is not.
var errNoOperatorsCA = errors.New("the operators' CA that the source's node.hcl names is not available")

// examiner decides whether a kept file or a changed credential may replace the source's.
type examiner struct {
	root      string
	image     node.Image
	source    sourceCredentials
	found     source.Document // the source's node.hcl
	config    *node.Config    // nil: found is invalid
	operators func() ([]byte, error)
}

// atNextBoot returns why a boot with today's source would not use the file, or nil.
func (e examiner) atNextBoot(k kept) error {
	if e.source.isTagged(k) || e.needsNoEvidence(k) {
		return nil
	}
	return e.checkVoucher(k)
}

// apiIsOff reports whether the source allows nobody to reload the node.
func (e examiner) apiIsOff() bool { return e.config != nil && e.config.Operator == nil }

// needsNoEvidence reports whether somebody who has planted the file gains nothing by it.
func (e examiner) needsNoEvidence(k kept) bool {
	if e.apiIsOff() {
		return false
	}
	if e.found.Source == node.ConfigPath {
		return true // Whoever can plant the file can write the source too.
	}
	seedKeys, err := e.source.sources.SeedKeys()
	requiresSignatures := err != nil || len(seedKeys) > 0
	return !requiresSignatures && e.grantsNothing(k)
}

// checkVoucher returns an error unless an operator of this cluster has signed the file.
func (e examiner) checkVoucher(k kept) error {
	if e.apiIsOff() {
		return errors.New("the source's node.hcl has no operator block")
	}
	v, purpose, signed := k.vouched()
	if v == nil {
		return errors.New("it has neither an operator's signature nor an HMAC of this node")
	}
	if err := e.checkCluster(signed); err != nil {
		return err
	}
	return e.checkSigner(v, purpose, node.Digest(signed))
}

// checkSigner verifies a voucher with the operators' CA.
func (e examiner) checkSigner(v *configsig.Voucher, purpose configsig.Purpose, digest string) error {
	verify := func(cas []byte) error { return v.Verify(purpose, digest, cas, revokedIn(e.image, e.found.Content)) }
	cas, unreadable := e.operators()
	if unreadable == nil {
		return verify(cas)
	}
	// The operator's API now runs with the last good CA certificates, so their admins could send a node.hcl anyway. They
	// are on the same partition, so a node that has keys for tags, or should have, does not rely on them.
	last, hasLast := lastOperator(e.root)
	hasKeys := len(e.source.tagsUnder(tagKeys, nil)) > 0 || len(e.source.sources.SeedSecrets().Withheld) > 0
	if hasLast && !hasKeys && verify([]byte(last.CA)) == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", errNoOperatorsCA, unreadable)
}

// checkCluster binds a voucher to the cluster that the signed file names, because clusters may share their operators.
func (e examiner) checkCluster(signed []byte) error {
	config, invalid := parse(e.image, source.Document{Content: signed})
	if invalid != nil {
		return errors.New("it is not valid for this image")
	}
	name := e.clusterName()
	if name != "" && config.Cluster.Name != name {
		return fmt.Errorf("it is for the cluster %q, and the source is for %q", config.Cluster.Name, name)
	}
	return nil
}

// clusterName returns the cluster that the source is for, or "".
func (e examiner) clusterName() string {
	if e.config != nil {
		return e.config.Cluster.Name
	}
	return recordedCluster(e.root)
}

// readOperators reads the operators' CA certificates that the source's node.hcl refers to. If its operator block has a
// mistake, they are those of the default credential.
func (e examiner) readOperators(ctx context.Context, m mode, setup firewallSetup) ([]byte, error) {
	block, clusterCA := node.ParseOperator(e.found.Content, e.image)
	if block == nil {
		cas, err := e.source.reader.Certificates(ctx, "credential:"+node.CredentialOperatorCA)
		if err != nil {
			return nil, errors.New("that file is invalid")
		}
		return cas, nil
	}
	kind, _ := block.CA.Split()
	needsNetwork := kind != "credential" && kind != "file"
	firewallIsClosed := m == booting // A reload must not apply a file that it has not checked.
	if e.config != nil && needsNetwork && firewallIsClosed {
		if err := errors.Join(setup.applyInbound(e.config), setup.applyOutbound(ctx, e.config, nil)); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, operatorTimeout)
	defer cancel()
	reader := e.source.reader
	reader.Fetcher.Allow = setup.sets.Allow
	cluster, _ := reader.Certificates(ctx, clusterCA) // The image's CAs may be enough.
	return reader.WithCAs(cluster).Certificates(ctx, block.CA)
}

// checkChange returns an error unless an admin has made the change.
func (e examiner) checkChange(name string, c change) error {
	isOwn := func(tag string) bool { return slices.Contains(c.Tags, tag) }
	if slices.ContainsFunc(e.source.tagsOfChange(name, c), isOwn) {
		return nil
	}
	if e.apiIsOff() {
		return errors.New("the source's node.hcl has no operator block")
	}
	if e.found.Source == node.ConfigPath {
		return nil // Whoever can plant a change can write the source too.
	}
	if c.Voucher == nil {
		return errors.New("it has neither an admin's signature nor an HMAC of this node")
	}
	return e.checkSigner(c.Voucher, configsig.Credential, credential.Digest(e.clusterName(), name, c.Value))
}

// following returns an examiner that also accepts the admins of the CAs that have succeeded the source's.
func (e examiner) following(successors []change) examiner {
	for _, c := range successors {
		if e.source.isSuperseded(node.CredentialOperatorCA, c) || e.checkChange(node.CredentialOperatorCA, c) != nil {
			continue
		}
		earlier := e.operators
		e.operators = func() ([]byte, error) {
			cas, err := earlier()
			return slices.Concat(cas, []byte("\n"), c.Value), err
		}
	}
	return e
}
