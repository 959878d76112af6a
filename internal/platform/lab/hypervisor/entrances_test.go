package hypervisor

import (
	"maps"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEntrancesAreOnTheLoopbackAndKeepTheirPorts(t *testing.T) {
	l := Lab(t.TempDir())
	run := func(machines ...netip.Addr) map[string]string {
		_, ended := serve(t, l)
		routes := Routes{Machines: machines, Names: map[netip.Addr]string{machines[0]: "prod-1"}, AgentPort: 9810, ServerPorts: []uint16{8200}}
		opened := must.Get(l.Enter(t.Context(), routes)).Entrances
		if later := must.Get(l.Status(t.Context())).Entrances; !maps.Equal(later, opened) {
			t.Errorf("got %v, and then %v", opened, later)
		}
		must.NoError(t, l.Stop(t.Context()))
		must.NoError(t, <-ended)
		return opened
	}
	first := run(netip.MustParseAddr("10.0.2.65"))
	second := run(netip.MustParseAddr("10.0.2.65"), netip.MustParseAddr("10.0.2.66"))
	for _, name := range []string{":8200", "10.0.2.65:8200", "10.0.2.65:9810"} {
		if !strings.HasPrefix(first[name], "127.0.0.1:") || second[name] != first[name] {
			t.Errorf("%s: got %q, and after a restart %q", name, first[name], second[name])
		}
	}
	want := `- {targets: ["` + second["10.0.2.65:9810"] + `"], labels: {node: "prod-1"}}` + "\n" +
		`- {targets: ["` + second["10.0.2.66:9810"] + `"], labels: {node: ""}}` + "\n"
	if got := string(must.Get(os.ReadFile(l.path(TargetsFile)))); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
