package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/attest/attesttest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestNodeKeepsASecretUntilItsOwnerHasIt(t *testing.T) {
	t.Parallel()
	s := newHolderSite(t, servertest.Variable(), "")
	s.dave.cannot("shares fetch", "does not decrypt anything", "the share of alice")
	s.newPerson("monitor", operator.Reader).cannot("shares list", "requires the role holder")
	s.alice.does("shares fetch --dry-run", "Save the share of alice")
	s.alice.cannot("shares fetch --share-dir "+s.alice.keyFile+"/below", "save the share of alice")
	carols := must.Get(keyshares.Kept(s.custody.Root).List())[2]
	guess := messages.ReceiptParameters{Envelope: carols.ID(), Receipt: carols.Check}
	if _, err := nodeclient.Call[struct{}](t.Context(), s.operators.Client(s.api, operator.Admin), operator.Receipt, guess, nodeclient.Options{}); err == nil {
		t.Error("the node accepts a receipt that anybody can read from the envelope")
	}
	s.alice.cannot("shares discard "+carols.ID(), "only an admin")
	s.requireKept(3)

	s.alice.does("shares fetch", "Saved the share of alice", "still keeps the share of bob")
	s.alice.does("shares fetch", "keep nothing for your key")
	s.alice.does("shares list", s.alice.envelopes()[0].File, s.api.Address)
	s.admin.does("shares discard " + carols.ID())
	s.requireKept(1)

	s.cutPower()
	s.alice.does("unseal")
	s.carol.does("unseal --share "+strings.TrimSuffix(s.alice.context, "contexts.yaml")+"shares/test/others/"+carols.FileName(), "unsealed")
}

// randomShare ends with a number that no real share has.
func randomShare() []byte { return shareNumber(0) }

func shareNumber(number byte) []byte {
	return base64.StdEncoding.AppendEncode(nil, append([]byte(rand.Text() + rand.Text())[:32], number))
}

func TestUnsealRefusesWhatIsWrongAndKeepsTheOthersShares(t *testing.T) {
	t.Parallel()
	s := newHolderSite(t, servertest.Variable(), "")
	s.fetchAll()
	s.alice.does("unseal", "unsealed")
	s.cutPower()
	s.alice.does("unseal", "1 of 2", "1 more of bob, carol")
	s.alice.does("unseal", "1 of 2")
	before := s.unsealing()

	bobs := s.bob.envelopes()[0]
	option := func(e keyshares.Envelope) string {
		return "unseal --share " + writeTemporary(t, "share.json", string(must.Get(e.Bytes())))
	}
	for want, change := range map[string]func(*keyshares.Envelope){
		`belongs to the cluster "staging"`:    func(e *keyshares.Envelope) { e.Cluster = "staging" },
		"another cluster that is also called": func(e *keyshares.Envelope) { e.Storage = "other" },
		"requires the older shares":           func(e *keyshares.Envelope) { e.Ceremony = "later" },
		"not a key share":                     func(e *keyshares.Envelope) { e.Kind = keyshares.RootToken },
	} {
		other := bobs
		change(&other)
		s.bob.cannot(option(must.Get(other.Encrypt(randomShare()))), want)
	}
	swapped := must.Get(bobs.Encrypt(randomShare()))
	swapped.Check = bobs.Check
	s.bob.cannot(option(swapped), "is damaged")
	s.bob.cannot("unseal --identity "+s.dave.keyFile, "does not decrypt the share of bob")
	s.bob.cannot("unseal --share "+writeTemporary(t, "short", s.first[1][:40]), "not a key share")
	s.bob.cannot("unseal --share "+s.first[1][:43], "looks like a key or a share")
	s.bob.cannot("unseal --identity "+s.first[1], "looks like a key or a share")
	s.change(func() { s.status.Cluster = "staging" })
	s.bob.cannot("unseal --share "+writeTemporary(t, "typed", s.first[1]), `you have used this context for "prod"`)
	s.change(func() { s.status.Cluster = "prod" })
	s.bob.expect(exitUsage, "unseal "+s.first[1], "takes no arguments")
	s.bob.cannot("unseal --node 127.0.0.1:1", "the context does not know")
	s.bob.does("unseal --dry-run", "Give the share of bob", "new to you")
	s.dave.cannot("unseal", "contains no share")
	s.change(func() { s.status.GateOpen = false })
	s.bob.cannot("unseal", "gate has not passed")
	s.change(func() { s.status.GateOpen = true })
	if after := s.unsealing(); after != before {
		t.Fatalf("the server went from %+v to %+v", before, after)
	}

	s.dave.cannot("unseal --share "+writeTemporary(t, "wrong", string(randomShare())), "at least one of the shares")
	s.dave.does("unseal --share "+writeTemporary(t, "typed", s.first[2]+" \r\n"), "1 of 2")
	bobs.Storage = "before a rotation"
	s.bob.does(option(bobs)+" --unchecked", "unsealed")
}

func TestUnsealRequiresTheSameTPMAndSecureBoot(t *testing.T) {
	t.Parallel()
	s := newHolderSite(t, servertest.Variable(), "")
	s.fetchAll()
	install := func(tpm io.ReadWriter, suffix string) {
		s.change(func() {
			s.custody.Quote = func(_ context.Context, nonce attest.Hex, statement []byte) ([]byte, error) {
				return must.Get(attest.Quote(tpm, nonce, append(statement, suffix...))).Marshal()
			}
		})
	}
	own := attesttest.New(t)
	install(own, "")
	s.cutPower()
	s.alice.does("unseal --dry-run", "attested by the TPM")
	s.alice.does("unseal", "1 of 2")
	requireSameConnection(t, s.api.Log(), "attest;unseal;")
	s.cutPower()

	install(own, "of another machine")
	s.alice.cannot("unseal", "another request or another machine")
	install(attesttest.New(t), "")
	s.alice.cannot("unseal", "another TPM than before")
	s.change(func() { s.custody.Quote = nil })
	s.alice.cannot("unseal", "now shows none")
	install(own, "")
	s.alice.cannot("unseal --attest ../../internal/conventions/surface/testdata/data/measurements.json", "booted other software")
	attesttest.Extend(t, own, 7, [32]byte{1})
	s.alice.cannot("unseal", "Secure Boot has other settings")
	if s.unsealing().Progress != 0 {
		t.Fatal("the server has got a share")
	}
	s.alice.does("unseal --accept-changed --node first", "1 of 2")
	s.alice.does("unseal", "1 of 2")

	session := must.Get(nodeclient.Open(s.alice.context, ""))
	u := holder.Unsealer{Holder: holder.New(session, holder.NewIdentity(s.alice.keyFile, nil), func(string) {})}
	u.AcceptChanged = true
	must.NoError(t, must.Get(u.Plan(t.Context()))[0].Err)
	u.AcceptChanged = false // as during --wait
	install(attesttest.New(t), "")
	if must.Get(u.Plan(t.Context()))[0].Err == nil {
		t.Error("accepting one change also accepts the next one")
	}

	install(own, "which fails")
	s.alice.does("unseal --accept-changed --node first")
	install(attesttest.New(t), "")
	s.alice.cannot("unseal", "another TPM than before")
	s.api.Key = must.Get(nodekey.New())
	s.api.Endorse(s.config.Cert, s.config.Key)
	s.api.Restart()
	s.alice.cannot("unseal", "another TPM than before")
	s.change(func() { s.custody.Quote = nil })
	s.alice.cannot("unseal", "shows no TPM")
}

func TestWaitUnsealsOnlyKnownMachinesThatRestart(t *testing.T) {
	t.Parallel()
	s := newHolderSite(t, servertest.Variable(), "")
	s.fetchAll()
	s.dave.cannot("unseal --wait", "contains no share")
	s.alice.does("unseal --wait --timeout 1ms", "unsealed")

	var said string
	say := func(sentence string) { s.change(func() { said = sentence }) }
	hears := func(part string) {
		t.Helper()
		eventually.True(t, "alice hears "+part, time.Minute, func() (has bool) {
			s.change(func() { has = strings.Contains(said, part) })
			return has
		})
	}
	session := must.Get(nodeclient.Open(s.alice.context, ""))
	u := holder.Unsealer{Holder: holder.New(session, holder.NewIdentity(s.alice.keyFile, nil), say), Stays: true}
	targets := must.Get(u.Plan(t.Context()))
	must.NoError(t, os.Remove(s.alice.keyFile)) // She takes her key with her.
	var waiting sync.WaitGroup
	waiting.Go(func() { u.Wait(t.Context(), targets, 100*time.Millisecond) })
	t.Cleanup(waiting.Wait)

	s.cutPower()
	hears("needs 1 more of bob, carol")
	s.server.Write(t, "sys/unseal", map[string]bool{"reset": true}, nil)
	eventually.True(t, "the server has the share again", time.Minute, func() bool { return s.unsealing().Progress == 1 })
	s.bob.does("unseal", "unsealed")
	hears("unsealed")
	s.server.AwaitHealth(t, http.StatusOK)
	s.server.Write(t, "sys/seal", nil, nil)
	hears("perhaps on purpose")

	s.change(func() { s.held = true })
	s.cutPower()
	hears("the server is held")
	s.bob.cannot("unseal --wait --timeout 1ms", "the server is held", "deliberate-seal")
	if s.unsealing().Progress != 0 {
		t.Error("the held server has got a share")
	}
	s.bob.does("unseal", "SEALED ON PURPOSE", "1 of 2")

	s.api.Key = must.Get(nodekey.New())
	s.api.Endorse(s.config.Cert, s.config.Key)
	s.api.Restart()
	s.cutPower()
	s.change(func() { s.held = false })
	hears("have not confirmed this machine")
	if s.unsealing().Progress != 0 {
		t.Error("the new machine has got a share")
	}
	s.server.Stop(os.Kill)
	s.config.Data = t.TempDir()
	s.start()
	s.bob.does("unseal --wait --dry-run", "new to you) when it joins")
	s.change(func() { s.status.Cluster = "staging" })
	if plan := s.bob.does("unseal --wait --dry-run"); strings.Contains(plan, "when it joins") {
		t.Error("the plan confirms a machine of another cluster")
	}
}
