package change

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/keyring"
)

const renewUnit = "hostcheck-renew.service"

// enrolment returns an error unless the node has issuer "cluster".
func (n *Node) enrolment() (*configure.Enrolment, error) {
	configured := n.isConfigured() // This comes first, because configure may be running.
	e, err := configure.ReadEnrolment(n.Root)
	switch {
	case err != nil:
		return nil, refused(err)
	case e != nil:
		return e, nil
	case configured:
		return nil, operator.ErrNoClusterIssuer
	}
	message := "hostcheck configure has not made a signing request yet"
	if record, err := os.ReadFile(n.path(check.ConfigureErrorPath)); err == nil {
		message += ": " + check.DecodeConfigureFailure(record).Message
	}
	return nil, operator.Errorf(operator.Busy, "try again; imagebuild node status shows the state of the node", "%s", message)
}

// isConfigured reports whether the last run of configure has succeeded.
func (n *Node) isConfigured() bool {
	return n.has(node.IdentityPath) && !n.has(check.ConfigureErrorPath)
}

func (n *Node) requestCertificate(context.Context, *worker.Call, struct{}) (messages.SigningRequest, error) {
	e, err := n.enrolment()
	if err != nil {
		return messages.SigningRequest{}, err
	}
	if e.Request == nil {
		return messages.SigningRequest{}, refused(hints.With(errors.New(e.Problem), e.Hint))
	}
	request := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: e.Request})
	machine := cloud.Machine{Root: n.Root}
	return messages.SigningRequest{
		Cluster: e.Cluster, Request: string(request), Names: e.Names, Unlisted: e.Unlisted,
		CA: string(e.CA), Current: string(e.Current),
		SystemSerial: machine.DMI("product_serial"), BoardSerial: machine.DMI("board_serial"),
	}, nil
}

func (o *operation) installCertificate(ctx context.Context, p messages.InstallParameters) (string, error) {
	before, err := o.enrolment()
	if err != nil {
		return "", err
	}
	chain, err := certificates.Parse([]byte(p.Chain))
	if err != nil {
		return "", refused(err)
	}
	if err := before.Check(chain, time.Now()); err != nil {
		return "", refused(err)
	}
	order := configure.Order{Chain: certificates.Encode(chain)}
	isOrdered := func(current []byte) bool { return bytes.Equal(current, order.Chain) }
	summary, err := o.replaceCertificate(ctx, order, isOrdered)
	return withWarnings(summary, droppedNames(before.Current, chain[0])), err
}

// droppedNames warns of the names of an old chain that a certificate lacks.
func droppedNames(old []byte, cert *x509.Certificate) (warnings []string) {
	chain, err := certificates.Parse(old)
	if err != nil {
		return nil // The node had no certificate.
	}
	for _, name := range keyring.Missing(cert, keyring.Names(chain[0])) {
		warnings = append(warnings, "unlike the previous certificate, it is not valid for "+name)
	}
	return warnings
}

func (o *operation) renewCertificate(ctx context.Context, _ struct{}) (string, error) {
	before, err := o.enrolment()
	if err != nil {
		return "", err
	}
	isNew := func(current []byte) bool { return current != nil && !bytes.Equal(current, before.Current) }
	return o.replaceCertificate(ctx, configure.Order{Renew: true}, isNew)
}

// replaceCertificate succeeds when the node uses a chain that isWanted accepts. It never stops the server.
func (o *operation) replaceCertificate(ctx context.Context, order configure.Order, isWanted func([]byte) bool) (string, error) {
	if o.has(node.GenerateRootPath) {
		return "", operator.Errorf(operator.Refused, "generate the token, and restart the server first",
			"a new certificate would end the exception for generate-root")
	}
	wasConfigured := o.isConfigured()
	failure := o.execute(ctx, order, wasConfigured) // A renewal can also fail because of another secret.
	after, err := o.enrolment()
	switch {
	case err != nil:
		return "", errors.Join(failure, hints.With(errors.New(err.Error()), hints.Of(err))) // Its code would promise that nothing has changed.
	case errors.Is(failure, errOrderIgnored):
		return "", failure
	case !isWanted(after.Current) && after.Problem != "":
		return "", hints.With(errors.New(after.Problem), after.Hint)
	case !isWanted(after.Current):
		return "", errors.Join(errors.New("the node has not got the certificate"), failure)
	case !bytes.Equal(o.certificate(), after.Current):
		return "", errors.Join(errors.New("the node has kept the certificate, but cannot use it yet"), failure)
	}
	if !wasConfigured {
		if err := o.continueBoot(ctx); err != nil {
			return "", fmt.Errorf("the node has the certificate, but its server does not start: %w", err)
		}
	}
	j, err := o.Joiner()
	if err != nil {
		return "", err
	}
	if err := o.awaitCertificate(ctx, j, o.Limits.Back); err != nil {
		return "", err
	}
	chain, err := certificates.Parse(after.Current)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("installed a certificate of %q, valid until %s", chain[0].Issuer.CommonName,
		chain[0].NotAfter.UTC().Format(time.RFC3339)), nil
}

var errOrderIgnored = errors.New("the node has failed before it got to its certificate")

// execute has configure or a renewal execute an order.
func (o *operation) execute(ctx context.Context, order configure.Order, configured bool) error {
	// The first run may have begun before the order.
	first := o.renew
	second := o.renew
	if !configured {
		first = o.configure
		second = o.configure
	}
	// A first boot waits for this order. Stopping it would let the units that follow it start, and fail.
	if running, _ := o.Units.Running(ctx, configureUnit); running && !configured && order.Chain != nil {
		first = o.awaitConfigure
	}
	var failure error
	for _, run := range []func(context.Context) error{first, second} {
		if err := order.Place(o.Root); err != nil {
			return errors.Join(errOrderIgnored, err)
		}
		failure = run(ctx)
		if ignored := configure.WithdrawOrder(o.Root); !ignored {
			return failure
		}
	}
	return errors.Join(errOrderIgnored, failure)
}

func (n *Node) renew(ctx context.Context) error {
	if err := n.Units.Run(ctx, renewUnit); err != nil {
		return hints.With(err, "imagebuild node logs --unit "+renewUnit+" shows why")
	}
	return nil
}

// continueBoot does at once what the agent would do a little later.
func (o *operation) continueBoot(ctx context.Context) error {
	if err := o.signal(ctx); err != nil {
		return err
	}
	if err := o.restartHelpers(ctx); err != nil {
		return err
	}
	if o.notHeld() != nil || o.has(node.RecoveryModePath) {
		return nil
	}
	o.call.Progress("starting %s", o.Server.Name)
	return o.start(ctx)
}

// awaitCertificate waits until a running server presents the certificate that configure has written.
func (o *operation) awaitCertificate(ctx context.Context, j *cluster.Joiner, limit time.Duration) error {
	return wait.Every(o.Limits.Pace).For(limit).Retry(ctx, func() error { return o.presentsNewCertificate(ctx, j) })
}
