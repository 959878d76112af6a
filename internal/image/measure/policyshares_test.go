package measure

import (
	"bytes"
	"encoding/json"
	"testing"

	"filippo.io/keygen"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// A node keeps its shares through an upgrade only if every release derives the same key.
func TestPolicyForSharesHasAKeyOfItsOwnThatNeverChanges(t *testing.T) {
	const derived = "394b498c7cab0d5dfbbb3f96a3da0f1ffb2ff90311910969803a46d9ad8144d8"
	key := must.Get(NewPolicyKey(must.Get(keygen.RSA(policyBits, []byte("the fixed policy key of this test")))))
	values := phaseValues(PCR{})
	signed := must.Get(must.Get(key.WithShares()).Sign(values))
	if _, err := VerifyPolicies(must.Get(key.PEM()), signed, values); err != nil {
		t.Errorf("the policies for the data are no longer valid: %v", err)
	}
	var banks map[string][]signedPolicy
	must.NoError(t, json.Unmarshal(signed, &banks))
	last := banks["sha256"][len(banks["sha256"])-1]
	if last.Fingerprint != derived || last.Policy != policyPCR11(values[len(values)-1].SHA256).String() {
		t.Errorf("the last policy has the key %s, want one for the last phase with the key %s", last.Fingerprint, derived)
	}
	if bytes.Contains(must.Get(key.Sign(values)), []byte(derived)) {
		t.Error("an image without self_unseal gets the policy for shares")
	}
}
