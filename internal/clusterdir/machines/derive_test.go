package machines

import (
	"bytes"
	"fmt"
	"net/netip"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestShortBlocksMeanWhatTheLongOnesDid(t *testing.T) {
	long := oldSite(t).forNew()
	s := newSite(t)
	for i, m := range s.forNew().Machines {
		parts := func(c *node.Config) []any {
			return []any{c.APIAddr, c.ClusterAddr, c.Network, c.Join}
		}
		if !reflect.DeepEqual(parts(m.Config), parts(long.Machines[i].Config)) {
			t.Errorf("%s has this node.hcl:\n%s", m.Name, m.NodeHCL)
		}
		expect(t, m.Config.Peers.Networks, `^\[192.0.2.11/32 192.0.2.12/32 192.0.2.13/32\]$`)
		expect(t, m.Config.Firewall.PeerNetworks, `^\[192.0.2.0/24\]$`)
		expect(t, m.Config.Firewall.APIClients, "192.0.2.0/24 203.0.113.5/32")
		expect(t, m.Config.Firewall.Monitoring, "203.0.113.5/32")
	}
	expect(t, s.differences(), none)
}

func TestNoNumberShortensTheLifeOfBackups(t *testing.T) {
	backups := newSite(t).forNew().Machines[0].Config.Snapshot
	expect(t, backups.KeepFor, "^720h")
	expect(t, backups.KeepMost, "^0$")
}

func TestJoinFollowsTheMachinesInBothForms(t *testing.T) {
	s := newSite(t)
	s.start()
	s.edit(`192\.0\.2\.1(\d)`, "192.0.2.2$1")
	s.add("prod-4", longForm)
	for _, m := range s.forNew().Machines {
		expect(t, m.Config.Join.Leaders, `^\[({https://192.0.2.(14|2\d):8200 *} ?){4}\]$`)
		expect(t, m.Config.Network.Ethernets[0].Addresses, m.Address+"/24")
	}
	s.edit(`auth "cert"`, "join { srv = \"_vault._tcp.example.net\" }\n$0")
	expect(t, s.forNew().Machines[0].Config.Join.Leaders, none)
	expect(t, s.differences(), none)
}

func TestFirstSharesFollowTheHolders(t *testing.T) {
	s := newSite(t)
	dave := newKey()
	s.remove("keys/holders/bob.pub")
	expect(t, s.differences().Blocked(), "threshold.txt: the threshold 2")
	s.write("keys/holders/dave.pub", dave)
	expect(t, firstSharesOf(s.forNew().Machines[0].Config.Bootstrap).Roster, `^{2 \[{alice \w+} {dave `+dave+`}\]}$`)
	s.remove(clusterdir.ThresholdFile)
	expect(t, s.differences().Blocked(), "threshold.txt, which is missing")
	expect(t, s.founders(), none)
}

func TestNoEditMakesASecondFounder(t *testing.T) {
	s := newSite(t)
	s.edit(`(?s)(machine "prod-1".*)(machine "prod-2".*)`, "$2$1")
	expect(t, s.founders(), `^\[prod-1\]$`)
	s.seed()
	s.add("earlier", `address = "192.0.2.9"`)
	s.edit("prod-1", "renamed")
	expect(t, s.founders(), `^\[renamed\]$`)
	s.edit(`machine "renamed" {[^}]*}`, "")
	expect(t, s.founders(), none)
	expect(t, s.differences().Blocked(), "prod-1 at 192.0.2.11 may have initialised")

	s.start()
	expect(t, s.differences(), none)
	s.remove(FounderFile)
	expect(t, s.founders(), none)
}

func TestPeopleAndOrderChangeNoNodeOfAStartedCluster(t *testing.T) {
	for _, s := range []*site{oldSite(t), newSite(t)} {
		nodes := s.start()
		s.write("keys/holders/bob.pub", newKey())
		s.write("keys/admins/aaron.pub", newKey())
		s.write(clusterdir.ThresholdFile, "5")
		s.edit(`(?s)(machine "prod-1".*)(machine "prod-2".*)`, "$2$1")
		for _, n := range nodes {
			if !runs(n, s.nodeConfig(n)) {
				t.Errorf("%s would be reloaded", n.Name)
			}
		}
		expect(t, s.differences(), none)
	}
}

func TestChangedKeysReachAnInventoryThatIsOpen(t *testing.T) {
	for _, s := range []*site{oldSite(t), newSite(t)} {
		retired := s.open().Written.Machines[0].Config.Snapshot.Recipients
		further := newKey()
		s.edit(`recipients = \[`, `$0"`+further+`", `)
		opened := s.open()
		next := keys.Recipients{Present: newKey(), Retired: retired}
		s.write(clusterdir.BackupPublicKey, string(next.File()))
		s.write(clusterdir.GrantsFile, `{"directory": "prod", "withdrawn": [{"serial": "ab"}]}`)
		c := must.Get(opened.ForNewMachines(s.run())).Machines[1].Config
		expect(t, c.Snapshot.Recipients, `^\[`+further+" "+next.Present+`\]$`)
		expect(t, c.Operator.Revoked, `^\[ab\]$`)
		expect(t, s.differences().Blocked(), none)
	}
}

func TestMachineInAnotherNetworkIsAdmittedUntilItHasLeft(t *testing.T) {
	s := newSite(t)
	s.add("prod-4", "address = \"198.51.100.4/24\"\nnode {\nnetwork {}\n}")
	n := s.start()[1]
	const first = `cluster_peers = \[("192.0.2.\d+",? ?){3}`
	expect(t, string(s.nodeConfig(n)), first+`"198.51.100.4"\]`)
	expect(t, string(s.nodeConfig(n)), `peer_networks += \["192.0.2.0/24", "198.51.100.0/24"\]`)
	expect(t, must.Get(s.open().ForComparison()).Machines[0].Config.Firewall.PeerNetworks, none)
	for range 2 {
		must.NoError(t, s.open().Facts().UpdateNodeNames(s.run()))
		expect(t, s.read("keys/node-names.txt"), "\n192.0.2.0/24\n198.51.100.0/24\n$")
	}
	s.edit(`(?s)machine "prod-4".*`, "")
	expect(t, string(s.nodeConfig(n)), first+`"198.51.100.4"\]`)
	n.Status.Members.List = n.Status.Members.List[:3]
	expect(t, string(s.nodeConfig(n)), first+`\]`)
}

func TestMistakesKeepTheirLines(t *testing.T) {
	s := newSite(t)
	s.write(clusterdir.GrantsFile, `{"directory": "prod", "withdrawn": [{"serial": "ab"}]}`)
	good := s.read(inventoryFile)
	for _, c := range []struct{ old, with, want string }{
		{`"6h"`, `"6"`, "every"},
		{`"30d"`, `= =`, "invalid expression"},
		{`192.0.2.13/24`, `192.0.2.12/24`, "prod-3 has the same address"},
		{"{\n  address = \"192.0.2.13/24\"", "{", "prod-3 has no address"},
	} {
		before, after, _ := strings.Cut(good, c.old)
		s.write(inventoryFile, before+c.with+after)
		_, err := Open(s.dir, inventoryFile, s.image)
		expect(t, err, fmt.Sprintf("hcl:%d: %s", 1+strings.Count(before, "\n"), c.want))
	}
	s.write(inventoryFile, good)
	s.remove(clusterdir.BackupPublicKey)
	_, err := Open(s.dir, inventoryFile, s.image)
	expect(t, err, "backup.pub is missing")
	_, err = must.Get(inventory.Load(s.dir.Path(inventoryFile))).Check(s.image)
	expect(t, err, "require the directory")
}

func FuzzComplete(f *testing.F) {
	f.Add("operator { clients = \"192.0.2.5\" }\nfirewall {}\njoin { port = 1 }\nsnapshot { recipients = [\n] }")
	f.Add("network {}\nserver { \"ui\" = true }\nnetwork {\nethernet \"main\" {}\n} # end")
	m := newMember("a", "02:00:00:00:00:01", "192.0.2.11", nil)
	m.prefix = netip.MustParsePrefix("192.0.2.11/24")
	m.hasOwnNetwork = true
	d := derivation{members: []member{m}, admitsOperators: true}
	d.keys = keys.NodeSettings{Backup: keys.Recipients{Present: "key"}, Revoked: []string{"ab"}}
	f.Fuzz(func(t *testing.T, stated string) {
		content, origins := d.complete(0, []byte(stated))
		wasBroken := parseDocument([]byte(stated)).root != nil && parseDocument(content).root == nil
		if wasBroken || len(origins) != 1+bytes.Count(content, []byte("\n")) {
			t.Errorf("the lines are %v of\n%s", origins, content)
		}
	})
}

func TestDeletedNodeNamesAreWrittenAgain(t *testing.T) {
	const file = "keys/node-names.txt"
	s := newSite(t)
	before := s.read(file)
	s.remove(file)
	expect(t, s.open().Facts().RestoreNodeNames(s.run(), true), "is missing")
	must.NoError(t, s.open().Facts().RestoreNodeNames(s.run(), false))
	if got := s.read(file); got != before {
		t.Errorf("got %s", got)
	}
}
