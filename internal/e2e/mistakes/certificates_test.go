package mistakes

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// Each seed is a series of right and wrong operations on the certificate of one node, some of which lose their power.
func TestMistakesWithCertificates(t *testing.T) {
	for _, seed := range testsuite.Seeds(t, seedsVariable, testsuite.Choose("1-3", "1-20")) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 53))
			n := newEnrollee(t)
			for range 10 {
				served := n.presented != nil
				pick(random, n.installTwice, n.installWrong, n.installWrong, n.installWithPowerCut, n.renew)(random)
				if served && n.presented == nil {
					t.Fatal("the server is down")
				}
			}
			n.installTwice(random)
			last := n.presented
			n.boot()
			n.requirePresents(last)
		})
	}
}

func (n *enrollee) request() []byte {
	var r messages.SigningRequest
	must.NoError(n.t, n.call(operator.RequestCertificate, struct{}{}, &r))
	return []byte(r.Request)
}

func (n *enrollee) install(chain []byte) error {
	return n.call(operator.InstallCertificate, messages.InstallParameters{Chain: string(chain)}, &messages.Outcome{})
}

func (n *enrollee) requirePresents(chain []byte) {
	n.t.Helper()
	if !bytes.Equal(n.presented, chain) {
		n.t.Fatalf("the server presents\n%s\nwant\n%s", n.presented, chain)
	}
}

func (n *enrollee) installTwice(*rand.Rand) {
	chain := n.root.SignRequest(n.request(), certtest.Today())
	for range 2 {
		must.NoError(n.t, n.install(chain))
		n.requirePresents(chain)
	}
}

func (n *enrollee) installWithPowerCut(random *rand.Rand) {
	chain := n.root.SignRequest(n.request(), certtest.Today())
	n.cutPower(random, func() error { return n.install(chain) })
	must.NoError(n.t, n.install(chain))
	n.requirePresents(chain)
}

// cutPower boots the node in the middle of an operation, or just after it.
func (n *enrollee) cutPower(random *rand.Rand, operation func() error) {
	served := n.presented != nil
	n.stepsLeft = random.IntN(4)
	_ = operation() // Its outcome is unknown to the operator.
	n.boot()
	if served && n.presented == nil {
		n.t.Fatal("the server does not start after a power cut")
	}
}

func (n *enrollee) installWrong(random *rand.Rand) {
	request := n.request()
	today := certtest.Today()
	with := func(change func(*x509.Certificate)) []byte { return n.root.SignRequest(request, today, change) }
	type wrong struct {
		chain []byte
		says  string
	}
	w := pick(random,
		wrong{with(func(c *x509.Certificate) { c.PublicKey = certtest.NewKey(n.t).Public() }), "not for this node's key"},
		wrong{with(func(c *x509.Certificate) { c.DNSNames = c.DNSNames[:1] }), "not valid for vault.example"},
		wrong{with(func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Hour) }), "this node's clock"},
		wrong{with(func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Hour) }), "this node's clock"},
		wrong{with(func(c *x509.Certificate) { c.ExtKeyUsage = c.ExtKeyUsage[:1] }), "lacks a usage"},
		wrong{with(func(c *x509.Certificate) { c.ExtKeyUsage = c.ExtKeyUsage[1:] }), "lacks a usage"},
		wrong{certtest.NewCA(n.t, today).SignRequest(request, today), "does not chain up"},
		wrong{n.root.Intermediate(today).SignRequest(request, today), "append the intermediate"},
		wrong{slices.Concat(n.root.PEM, n.root.SignRequest(request, today)), "own certificate first"},
		wrong{request, "chain: "},
		wrong{bytes.Repeat(n.root.PEM, 100), "the maximum is"},
	)
	presented := n.presented
	stored := n.stored()
	err := n.install(w.chain)
	if err == nil || operator.ErrorOf(err).Code == operator.Failed || !strings.Contains(hints.Render(err), w.says) {
		n.t.Fatalf("got %v, want a refusal with %q", err, w.says)
	}
	n.requirePresents(presented)
	if !bytes.Equal(stored, n.stored()) {
		n.t.Fatal("a refused chain has changed the node's store")
	}
}

func (n *enrollee) renew(random *rand.Rand) {
	works := nodetest.Habits{CA: n.intermediate, Valid: certtest.Today()}
	habits := pick(random, works, works, nodetest.Habits{Sealed: true}, nodetest.Habits{})
	n.member.Set(habits)
	renew := func() error { return n.call(operator.RenewCertificate, struct{}{}, &messages.Outcome{}) }
	if random.IntN(3) == 0 {
		n.cutPower(random, renew)
	}
	before := n.presented
	err := renew()
	possible := before != nil && habits.CA != nil
	changed := !bytes.Equal(before, n.presented)
	if changed != possible || (err == nil) != possible {
		n.t.Fatalf("a renewal was possible: %t; the certificate has changed: %t; the error is %v", possible, changed, err)
	}
}

// pausedBoot is a node whose configure unit is still starting, because it waits for the first certificate.
type pausedBoot struct{ *enrollee }

func (n pausedBoot) Running(ctx context.Context, unit string) (bool, error) {
	if unit == "hostcheck-configure.service" {
		return true, nil
	}
	return n.enrollee.Running(ctx, unit)
}

func (n pausedBoot) Stop(_ context.Context, unit string) error {
	n.t.Errorf("%s was stopped, which makes the rest of the boot fail", unit)
	return nil
}

func TestFirstCertificateLetsThePausedBootContinue(t *testing.T) {
	n := newEnrollee(t)
	chain := n.root.SignRequest(n.request(), certtest.Today())
	parameters := messages.InstallParameters{Chain: string(chain)}
	must.NoError(t, n.callAs(operator.Operator, pausedBoot{n}, n.joiner, operator.InstallCertificate, parameters, &messages.Outcome{}))
	n.requirePresents(chain)
}
