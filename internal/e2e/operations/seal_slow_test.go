//go:build slow

package operations

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

// repairSeal follows changeCA and changeCredentials.
func (s *site) repairSeal(t *testing.T) {
	const problem = "cannot use its key transit/unseal at " + world.SealAddress
	awaitFindings := func(fails bool) {
		t.Helper()
		for _, n := range s.admin {
			eventually.Succeeds(t, "the status shows the seal", world.Patience, func() error {
				status, err := nodeclient.Status(t.Context(), n)
				if status.Seal == nil || status.Seal.Fails() != fails || strings.Contains(fmt.Sprint(status.Findings(time.Now())), problem) != fails {
					return fmt.Errorf("got %+v, %v", status.Seal, err)
				}
				return nil
			})
		}
	}
	reload := func(nodes []*nodeclient.Node, old, new string) error {
		p := messages.ReloadParameters{Content: []byte(strings.Replace(fromFiles, old, new, 1))}
		return s.turn(nodes, operator.Reload, func(messages.StopParameters) any { return p })
	}
	awaitFindings(false)

	keys := vault.New(vault.Options{Address: world.SealAddress, CAs: certificates.Pool(s.SealCA), Timeout: time.Minute})
	s.Write(keys, []byte(secondToken), "sys/remount", map[string]any{"from": "transit", "to": "moved"})
	eventually.Succeeds(t, "the key has moved", world.Patience, func() error {
		return keys.Read(t.Context(), "moved/keys/unseal", []byte(secondToken), nil)
	})
	for i := range s.admin {
		s.requireError(s.turn(s.admin[i:i+1], operator.Restart, nil), operator.Refused, problem)
	}
	s.requireError(s.turn(s.admin[:1], operator.Reboot, nil), operator.Refused, problem)
	s.requireError(reload(s.admin[:1], "multiplier = 3", "multiplier = 4"), operator.Refused, problem)
	awaitFindings(true)
	for i := range s.admin {
		if starts := s.starts(i); starts != 1 {
			t.Fatalf("server %d has started %d times", i, starts)
		}
	}

	must.NoError(t, reload(s.admin, `"transit/"`, `"moved/"`))
	s.requireWhole()
	awaitFindings(false)
	must.NoError(t, s.turn(s.admin[:1], operator.Restart, nil))
}
