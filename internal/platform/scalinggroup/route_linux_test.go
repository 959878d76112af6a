package scalinggroup

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// office gives the namespace a LAN, and an interface vpn without an address. Their other ends answer nothing.
const office = `ip link add lan type veth peer name far0; ip link add vpn type veth peer name far1
	for link in lan far0 vpn far1; do ip link set $link up; done
	ip address add 192.168.1.23/24 dev lan`

const defaultRoute = "ip route add default via 192.168.1.1; "

func enterOffice(t *testing.T, commands string) {
	nstest.EnterNewNetwork(t)
	if out, err := exec.Command("sh", "-ec", office+"\n"+commands).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func TestCheckSaysWhatIsDoubtfulAboutTheRoute(t *testing.T) {
	const bridge = "ip link add docker0 type bridge; ip link set docker0 up; ip address add 10.1.0.1/24 dev docker0"
	for name, c := range map[string]struct{ commands, want string }{
		"no route":              {"", "no route to the nodes' subnet 10.1.0.0/24"},
		"default route":         {defaultRoute, "only the default route leads to the nodes in 10.1.0.0/24, 10.1.1.0/24;"},
		"tunnel for everything": {"ip route add 0.0.0.0/1 dev vpn", "only the default route"},
		"route to one subnet":   {defaultRoute + "ip route add 10.1.0.0/24 dev vpn", "leads to the nodes in 10.1.1.0/24;"},
		"overlapping LAN":       {"ip address add 10.7.0.5/8 dev lan", "overlaps the network 10.0.0.0/8 of this computer's interface lan"},
		"bridge of containers":  {defaultRoute + bridge, "interface docker0"},
		"VPN":                   {defaultRoute + "ip route add 10.1.0.0/16 dev vpn", ""},
		"VPN with a table":      {defaultRoute + "ip route add 10.1.0.0/16 dev vpn table 52; ip rule add table 52", ""},
		"router":                {"ip route add 10.0.0.0/8 via 192.168.1.2", ""},
		"in a subnet":           {"ip address add 10.1.0.9/24 dev vpn; ip route add 10.1.0.0/16 via 10.1.0.1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.account.networks = []string{"10.1.0.0/24", "fd00::/64", "10.1.1.0/24"}
			p, said := s.listen()
			enterOffice(t, c.commands)
			if err := p.checkNetworks(t.Context()); err != nil {
				fmt.Fprint(said, err)
			}
			if got := said.String(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestAnswerOfANodeProvesTheRoute(t *testing.T) {
	s := newCluster(t, "a1")
	s.account.networks = []string{"10.1.0.0/24"}
	p, said := s.listen()
	enterOffice(t, defaultRoute)
	must.NoError(t, p.checkNetworks(t.Context()))
	if said.Len() > 0 {
		t.Error(said)
	}
}

func TestSubnetsNeedAddressesThatCertificatesCanName(t *testing.T) {
	s := newCluster(t, "a1")
	p, _ := s.listen()
	for network, want := range map[string]string{"fd00::/64": "no IPv4 addresses", "10.2.0.0/24": "no certificates"} {
		s.account.networks = []string{network}
		expectError(t, p.checkNetworks(t.Context()), want)
	}
}
