package main

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/attest/attesttest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestRememberAndForgetRefuseWrongInput(t *testing.T) {
	t.Parallel()
	s := newHolderSite(t, servertest.Variable(), "")
	s.fetchAll()
	s.cutPower()
	for line, want := range map[string]string{
		"unseal --remember --wait":         "excludes --wait",
		"unseal --remember --migrate":      "excludes --wait and --migrate",
		"unseal --waive image":             "require --remember",
		"unseal --tpm-ca ca.pem":           "require --remember",
		"unseal --remember --waive all":    "not one of image, endorsement, authority",
		"unseal --remember " + s.first[0]:  "takes no arguments",
		"shares forget":                    "name a node with --node, or pass --all",
		"shares forget first":              "unexpected argument",
		"shares forget --all --format xml": "xml",
	} {
		s.alice.expect(exitUsage, line, want)
	}
	s.alice.cannot("unseal --remember --tpm-ca missing.pem", "missing.pem")
	s.alice.cannot("unseal --remember --tpm-ca "+writeTemporary(t, "ca.pem", "text"), "ca.pem")
	s.alice.cannot("unseal --remember", "image cannot remember shares", "self_unseal")
	s.change(func() { s.status.SelfUnseal = &unsealstate.State{Condition: unsealstate.Unenrolled} })
	s.alice.cannot("unseal --remember --waive image --waive endorsement --waive authority", "has no TPM")
	if s.unsealing().Progress != 0 {
		t.Error("the server has got a share")
	}
	s.newPerson("monitor", operator.Reader).cannot("shares forget --all", "requires the role holder")
	s.alice.does("shares forget --all", "remembers no share")
}

func TestInitRefusesAWrongSelfUnseal(t *testing.T) {
	t.Chdir(t.TempDir())
	requireRefusal(t, newInitCommand(), "prod --platform rack --self-unseal yes", `"yes" is not one of none, tpm`)
	requireRefusal(t, newInitCommand(), "prod --platform lab --self-unseal tpm", "--self-unseal")
	if left := must.Get(os.ReadDir(".")); len(left) > 0 {
		t.Errorf("init has written %v", left)
	}
}

// Any machine of the context can claim that it is enrolled.
func TestRekeyEnrolsOnlyAttestedMembers(t *testing.T) {
	t.Parallel()
	s := newHolderSite(t, servertest.Variable(), "")
	s.fetchAll()
	s.admin.does(s.withoutCarol())
	requirePlan := func(want string) {
		t.Helper()
		_, stdout, stderr := cli(s.alice.arguments("rekey approve --dry-run")...)
		if !strings.Contains(stdout+stderr, want) {
			t.Errorf("the plan lacks %q:\n%s%s", want, stdout, stderr)
		}
	}
	s.change(func() { s.status.SelfUnseal = &unsealstate.State{Condition: unsealstate.Ready} })
	requirePlan("no TPM attests it")

	tpm := attesttest.New(t)
	s.change(func() {
		s.custody.Quote = func(_ context.Context, nonce attest.Hex, statement []byte) ([]byte, error) {
			return must.Get(attest.Quote(tpm, nonce, statement)).Marshal()
		}
	})
	requirePlan("remember the new share")

	s.change(func() { s.status.Members = &operator.Members{Current: true} })
	requirePlan("not known as a member")
}
