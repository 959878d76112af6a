// Package vetting decides whether a machine may be trusted with a secret that its TPM will keep: key shares, or the
// recovery key of its disk. docs/guides/attestation.md describes the checks.
package vetting

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/operate/client"
)

// Policy is what the user trusts.
type Policy struct {
	Images []measure.Statement
	CAs    []*x509.Certificate // of the TPMs' manufacturers
	Waived []string            // names from [Checks]
}

// Result describes a machine that has passed. The caller compares it with earlier contacts.
type Result struct {
	appraise.Machine
	Warnings []string // whole sentences
}

// The checks that can be waived.
const (
	Image       = "image"
	Endorsement = "endorsement"
	Authority   = "authority"
)

// Checks returns the names of the checks that can be waived.
func Checks() []string { return []string{Image, Endorsement, Authority} }

// Check vets a machine. It changes nothing, requires the role holder, and works while the gate is closed.
func Check(ctx context.Context, node *client.Pinned, p Policy) (Result, error) {
	document, machine, err := quote(ctx, node)
	if err != nil {
		return Result{}, err
	}
	boot, err := appraise.SecureBoot(document)
	if err != nil {
		return Result{}, hints.With(fmt.Errorf("cannot verify that Secure Boot is on: %w", err),
			"reboot the machine; if that does not help, update its firmware")
	}
	if !boot.On {
		return Result{}, hints.With(errors.New("the machine has booted without Secure Boot"), "enable Secure Boot in its firmware")
	}
	if !appraise.NothingAdded(document) {
		return Result{}, hints.With(errors.New("the machine has booted with additions to its image (PCR 12 is not zero)"),
			"remove kernel arguments from its SMBIOS tables, and addons and credentials from its EFI system partition")
	}
	r := Result{Machine: machine}
	failures := map[string]error{Image: checkImage(document, p.Images), Authority: boot.CheckAuthorities(appraise.Signers(p.Images...))}
	if len(p.CAs)+len(document.EKCertificates) > 0 {
		failures[Endorsement] = errors.New("cannot verify the endorsement certificate")
	}
	for name, failure := range failures {
		if failure != nil && !slices.Contains(p.Waived, name) {
			return Result{}, failure
		}
	}
	return r, nil
}

// quote returns an attestation that is fresh, and bound to the key of the connection.
func quote(ctx context.Context, node *client.Pinned) (*attest.Document, appraise.Machine, error) {
	nonce := attest.Hex(rand.Text())
	answer, err := call[messages.Attestation](ctx, node, operator.Attest, messages.AttestParameters{Nonce: nonce.String()})
	if err != nil {
		return nil, appraise.Machine{}, err
	}
	if answer.Document == nil {
		return nil, appraise.Machine{}, hints.With(errors.New("the machine has no TPM"), "enable a TPM 2.0 in its firmware")
	}
	document, err := attest.Parse(answer.Document)
	if err != nil {
		return nil, appraise.Machine{}, err
	}
	machine, err := appraise.VerifyBinding(document, nonce, node.Key, nil)
	return document, machine, err
}

func call[R any](ctx context.Context, node *client.Pinned, operation string, parameters any) (R, error) {
	result, err := client.Call[R](ctx, node.Node, operation, parameters, client.Options{})
	if err != nil && operator.ErrorOf(err).Code == operator.Unknown {
		return result, operator.Errorf(operator.Unknown, "upgrade the node first", "the node runs an earlier release, which cannot be vetted")
	}
	return result, err
}

func checkImage(d *attest.Document, images []measure.Statement) error {
	const hint = "pass the measurements.json of the node's image with --attest, and also that of its first image if it was upgraded in place"
	if len(images) == 0 {
		return hints.With(errors.New("no measurements say which image the machine should run"), hint)
	}
	if err := appraise.CheckImages(d, images); err != nil {
		return hints.With(fmt.Errorf("the machine runs none of the expected images (%w)", err), hint)
	}
	return nil
}
