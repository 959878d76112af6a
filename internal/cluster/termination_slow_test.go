//go:build slow

package cluster

import (
	"strings"
	"testing"
)

func TestTerminationOfASealedMemberRemovesItsPeer(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w := threeNodes(t, p)
		active, sealed := w.active(), w.members[2]
		if sealed == active {
			sealed = w.members[1]
		}
		// With another key, the server starts and stays sealed.
		sealed.kill()
		sealed.change = func(config string) string { return strings.Replace(config, `"unseal"`, `"another"`, 1) }
		sealed.start().answering()
		j, _ := sealed.joiner(sealed.identity(active), w.withRoot)
		if condition := j.LocalState(t.Context()).Condition; condition != Sealed && condition != AwaitsKeys {
			t.Fatalf("the server is %s", condition)
		}
		w.tolerates(active, 0) // Autopilot calls a silent member healthy for some seconds.
		if err := j.RetireForTermination(t.Context(), now(func(did string) { t.Log(did) })); err != nil {
			t.Fatal(err)
		}
		if _, listed := w.raft(w.active())[sealed.id]; listed || !j.isRetired(t) {
			t.Errorf("listed %t, retired %t", listed, j.isRetired(t))
		}
	})
}
