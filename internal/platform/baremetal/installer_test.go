package baremetal

import (
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

func TestInstallerCallsThisComputerIfItLacksTheBakedAddress(t *testing.T) {
	dir := newDirectory(t, settings())
	p := &driver{provider: open(dir), run: &clusterdir.Run{Dir: dir}}
	p.Written.Machines[0].Address = "127.0.0.1"
	for listen, want := range map[string]string{"": "127.0.0.1:8443", "0.0.0.0": "192.0.2.5:8443"} {
		p.Written.BootServer.Listen = listen
		u, isRedirected, err := p.installURL()
		if err != nil || u.Host != want || isRedirected != (listen == "") {
			t.Errorf("with listen = %q: got %v, %v, %v, want %s", listen, u, isRedirected, err, want)
		}
	}
}
