package credentials

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (m *team) revokeOnNode(serial, title string) {
	m.t.Helper()
	onNodes := map[string][]clusterdir.Node{serial: {{Name: "prod-2"}}, "abc": {{Name: "prod-1"}}}
	stated := []string{"0A:BC"}
	m.as("alice")
	steps := must.Get(keys.KeepRevocations(m.dir, onNodes, stated))
	if len(steps) != 1 || !strings.Contains(steps[0].Title, title) {
		m.t.Fatalf("got %v, want %q", steps, title)
	}
	must.NoError(m.t, steps[0].Do(m.t.Context()))
	if again := must.Get(keys.KeepRevocations(m.dir, onNodes, stated)); len(again) > 0 {
		m.t.Errorf("%v is still due", again)
	}
}

func TestRevocationOfANodeOutlastsOtherChanges(t *testing.T) {
	m := newTeam(t, usualKeys())
	var issued struct {
		People []struct {
			Name         string
			Certificates []struct{ Serial string }
		}
		Prometheus struct{ Certificate struct{ Serial string } }
	}
	must.NoError(t, json.Unmarshal([]byte(m.read(clusterdir.GrantsFile)), &issued))

	m.revokeOnNode("77", "77 revoked, as it is on prod-2")
	m.revokeOnNode(issued.Prometheus.Certificate.Serial, "of prometheus")
	m.apply("Give Prometheus a new certificate")
	for _, person := range issued.People {
		if person.Name == "carol" {
			m.revokeOnNode(person.Certificates[0].Serial, "of carol")
		}
	}
	m.apply()
	if tasks := keys.Tasks(m.run("alice"), clusterdir.View{}); len(tasks) != 1 || !strings.Contains(tasks[0].Text, "carol is revoked") {
		t.Errorf("the tasks are %v", tasks)
	}

	m.remove("keys/readers/ci.pub")
	must.NoError(t, m.plan("alice")[0].Do(t.Context()))
	if revoked := must.Get(keys.ForNodes(m.dir)).Revoked; len(revoked) != 4 || !slices.Contains(revoked, "77") {
		t.Errorf("the nodes would refuse %v", revoked)
	}
}
