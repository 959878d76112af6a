package clusterdir

import (
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

func TestAddressBehindAProxyIsThatOfANode(t *testing.T) {
	var status operator.NodeStatus
	status.APIAddr = "https://192.0.2.11:8200"
	status.Server.State = operator.ServerActive
	for proxy, want := range map[string]string{"": "https://vault.lab:8200", "http://127.0.0.1:1": status.APIAddr} {
		v := View{Location: Location{Proxy: proxy}, Nodes: []Node{{}, {Status: &status}}}
		if got := v.Address(Cluster{Hostname: "vault.lab"}); got != want {
			t.Errorf("with the proxy %q, the address is %s instead of %s", proxy, got, want)
		}
	}
}
