package scalinggroup

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestDestroyableSparesWhatStaysAndWhatThatNeeds(t *testing.T) {
	var all resources
	must.NoError(t, json.Unmarshal([]byte(`[
		{"module": "module.vault", "type": "role", "name": "node", "instances": [{}]},
		{"module": "module.vault", "type": "balancer", "name": "api", "instances": [{}]},
		{"module": "module.vault", "type": "key", "name": "seal", "instances": [{}]},
		{"type": "key", "name": "own", "instances": [{"dependencies": ["module.vault.role.node"]}]},
		{"type": "record", "name": "own", "instances": [{}, {"dependencies": ["module.vault.balancer.api"]}]},
		{"module": "module.network", "type": "subnet", "name": "own", "instances": [{}]}
	]`), &all))
	got := all.destroyable(func(r resource) bool { return r.Type == "key" })
	if want := "[module.vault.balancer.api record.own]"; fmt.Sprint(got.addresses()) != want {
		t.Errorf("got %v, want %s", got.addresses(), want)
	}
}
