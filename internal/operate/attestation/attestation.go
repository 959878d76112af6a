// Package attestation decides whether a machine may be trusted with a secret that its TPM will keep: key shares, or the
// recovery key of its disk. docs/operate/firmware.md#verify-a-node-from-outside describes the checks.
package attestation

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
	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Policy is what the user trusts.
type Policy struct {
	Images []measure.Statement
	// Earlier are images that a machine must not run any more, but whose boot loader it may have kept.
	Earlier []measure.Statement
	CAs     []*x509.Certificate // of the TPMs' manufacturers
	Waived  []string            // names from [Checks]
}

// Result describes a machine that has passed. The caller compares it with earlier contacts.
type Result struct {
	appraise.Machine
	Warnings []string // whole sentences

	software appraise.Software
}

// The checks that can be waived.
const (
	Image       = "image"
	Endorsement = "endorsement"
	Authority   = "authority"
)

// Checks returns the names of the checks that can be waived.
func Checks() []string { return []string{Image, Endorsement, Authority} }

// Check attests a machine. It changes nothing, requires the role holder, and works while the gate is closed.
func Check(ctx context.Context, node *nodeclient.Pinned, p Policy) (Result, error) {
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
	r := Result{Machine: machine, software: appraise.SoftwareOf(document)}
	failures := map[string]error{
		Image:       p.checkImage(document),
		Endorsement: r.checkEndorsement(ctx, node, document.Key, p.CAs),
		Authority:   p.checkAuthority(boot),
	}
	if err := ctx.Err(); err != nil {
		return Result{}, err // An interruption is no failure that could be waived.
	}
	var refusals []error
	for _, name := range Checks() {
		if failures[name] == nil {
			continue
		}
		message, hint := explain(failures[name])
		if slices.Contains(p.Waived, name) {
			r.warn("You have waived the check %q, which %s fails: %s.", name, node.Address, message)
			continue
		}
		refusal := hints.With(errors.New(message), hint)
		refusals = append(refusals, hints.With(refusal, "to accept the risk, pass --waive "+name))
	}
	if len(refusals) > 0 {
		return Result{}, errors.Join(refusals...)
	}
	return r, nil
}

// SendToAttested calls send with a connection on which the attested TPM has just shown the attested state again.
func (r Result) SendToAttested(ctx context.Context, node *nodeclient.Pinned, send func(*nodeclient.Node) error) error {
	return node.OnOneConnection(ctx, func(one *nodeclient.Pinned) error {
		document, machine, err := quote(ctx, one)
		if err != nil {
			return err
		}
		if machine != r.Machine || appraise.SoftwareOf(document) != r.software {
			return hints.With(errors.New("the machine has changed since it was checked"), "run the command again")
		}
		return send(one.Node)
	})
}

// explain returns the texts of a failure, parts of which come from the node.
func explain(failure error) (message, hint string) {
	message, hint = hints.Line(failure), hints.Of(failure)
	return page.Printable(message), page.Printable(hint)
}

func (r *Result) warn(format string, arguments ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, arguments...))
}

// quote returns an attestation that is fresh, and bound to the key of the connection.
func quote(ctx context.Context, node *nodeclient.Pinned) (*attest.Document, appraise.Machine, error) {
	nonce := attest.Hex(rand.Text())
	answer, err := nodeclient.Call[messages.Attestation](ctx, node.Node, operator.Attest, messages.AttestParameters{Nonce: nonce.String()}, nodeclient.Options{})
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

func (p Policy) checkImage(d *attest.Document) error {
	const hint = "pass the measurements.json of the node's image with --attest, and also that of its first image if it was upgraded in place"
	if len(p.Images) == 0 {
		return hints.With(errors.New("no measurements say which image the machine should run"), hint)
	}
	err := appraise.CheckImages(d, p.Images, p.Earlier)
	if errors.Is(err, eventlog.ErrEarlierProgram) {
		return hints.With(fmt.Errorf("cannot verify which image the machine runs (%w)", err),
			`boot it straight from the disk, without a menu or another boot loader: see imagebuild help boot-programs`)
	}
	if err != nil {
		return hints.With(fmt.Errorf("the machine runs none of the expected images (%w)", err), hint)
	}
	return nil
}

func (p Policy) checkAuthority(boot eventlog.SecureBoot) error {
	if err := boot.CheckAuthorities(appraise.Signers(slices.Concat(p.Images, p.Earlier)...)); err != nil {
		return hints.With(fmt.Errorf("%w, so another system may be able to open what is sealed", err),
			`turn the option ROMs off, or allow them by their digests: see imagebuild help option-roms`)
	}
	return nil
}
