package resource_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
)

func TestSelfUnsealRepeatsWhatTheNodeHasPublished(t *testing.T) {
	node := func(state string) *hosttest.Host { return hosttest.New().File(unsealstate.Path, state) }
	r := &resource.SelfUnseal{}
	expect(t, r, node(`{"condition": "ready"}`), control.Pass, "able to unseal itself")
	expect(t, r, node(`{"condition": "outdated"}`), control.Fail, "a rekey")
	expect(t, r, node(`{"condition": "unreadable", "reason": "the TPM is gone"}`), control.Fail, "the TPM is gone")
	expect(t, r, node(`{}`), control.Unknown, "unknown condition")
	expect(t, r, hosttest.New(), control.Unknown, "not running")
}
