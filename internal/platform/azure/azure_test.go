package azure

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

func TestNameLiesInItsZone(t *testing.T) {
	for zone, refused := range map[string]bool{"example.net": false, "vault.example.net": false, "ample.net": true} {
		_, err := Platform().Draft(clusterdir.Settings{Cluster: "prod", Hostname: "vault.example.net", Nodes: 3, Answers: map[string][]string{
			"subnet": {"a/b/c"}, "dns-zone": {"/subscriptions/s/privateDnsZones/" + zone},
		}})
		if (err != nil) != refused || strings.Contains(fmt.Sprint(err), "--dns-zone") != refused {
			t.Errorf("%s: got %v", zone, err)
		}
	}
}
