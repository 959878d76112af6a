package machines

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldDirectoriesKeepTheirNodeConfig(t *testing.T) {
	for platform, file := range map[string]string{"rack": "rack.hcl", "lab": "lab.hcl", "vm": inventoryFile} {
		dir := clusterdir.Directory(surface.Directory(t, "cbeeee6f/directories/"+platform))
		must.NoError(t, os.RemoveAll(dir.Path(clusterdir.RecordFile)))
		image := must.Get(bake.Expected(dir))
		plain := must.Get(inventory.Load(dir.Path(file)))
		must.Get(plain.Check(image))
		opened := must.Get(Open(dir, file, image))
		r := &clusterdir.Run{Dir: dir, Provider: opened}
		for i, m := range must.Get(opened.ForNewMachines(r)).Machines {
			if !bytes.Equal(m.NodeHCL, plain.Machines[i].NodeHCL) {
				t.Errorf("%s: %s has another node.hcl:\n%s", platform, m.Name, m.NodeHCL)
			}
		}
		expect(t, must.Get(derived.Compare(r, clusterdir.View{})), none)
		expect(t, opened.Facts().MissingNodeNames(dir), none)
	}
}

func TestStatedHoldersAreComparedUntilTheFixIsMade(t *testing.T) {
	s := oldSite(t)
	s.write("keys/holders/bob.pub", newKey())
	s.write("keys/holders/dave.pub", newKey())
	before, _, _ := strings.Cut(s.read(inventoryFile), "bootstrap {")
	expect(t, s.differences().Blocked(), fmt.Sprintf("hcl:%d: .*bob has another key; dave would get no share.*delete it", 1+strings.Count(before, "\n")))
	s.edit(`(?s)bootstrap {.*?\n    }`, "")
	s.write(clusterdir.ThresholdFile, "2")
	expect(t, s.differences(), none)
	expect(t, s.founders(), `^\[prod-1\]$`)
}

func TestStatedJoinIsComparedUntilTheFixIsMade(t *testing.T) {
	s := oldSite(t)
	s.edit(`(?s)machine "prod-3".*`, "")
	expect(t, s.differences().Blocked(), "the join block names 192.0.2.13")
	s.start()
	s.add("prod-4", longForm)
	expect(t, s.differences().Blocked(), none)
	expect(t, s.differences().Warnings(), `hcl:\d+: the join block lacks prod-4`)
	s.edit(`leader .*\.12:.*`, "")
	expect(t, s.differences().Blocked(), "lacks prod-2.*delete the join block")
	s.edit(`(?s)join {.*?\n  }`, "")
	expect(t, s.differences(), none)
	expect(t, len(s.forNew().Machines[0].Config.Join.Leaders), "3")
}

func TestShortBlockAmongStaticLongOnesNeedsASharedNetwork(t *testing.T) {
	s := oldSite(t)
	s.add("prod-4", `address = "192.0.2.14/24"`)
	expect(t, s.differences().Blocked(), "prod-4 would use DHCP")
	s.edit(`auth "cert"`, "network {\nethernet \"main\" {}\n}\n$0")
	expect(t, s.differences().Blocked(), none)
}

func TestSharedHostnameBlocksOnlyTheFirstStart(t *testing.T) {
	s := newSite(t)
	s.add("prod-4", "address = \"192.0.2.14/24\"\nnode {\nnetwork { hostname = \"PROD-2\" }\n}")
	expect(t, s.differences().Blocked(), `hcl:\d+: prod-4 has the same hostname as prod-2`)
	s.start()
	expect(t, s.differences().Blocked(), none)
	expect(t, s.differences().Warnings(), "the same hostname")
}

func TestGatewayOfAMachineReplacesTheSharedRoute(t *testing.T) {
	s := newSite(t)
	s.add("prod-4", "address = \"198.51.100.14/24\"\ngateway = \"198.51.100.1\"")
	for i, want := range map[int]string{0: "192.0.2.1", 3: "198.51.100.1"} {
		expect(t, s.forNew().Machines[i].Config.Network.Ethernets[0].Routes, `^\[{0.0.0.0/0 `+want+` [^}]*}\]$`)
	}
	s.edit(`(?s)ethernet "main" {.*?\n    }`, "")
	_, err := Open(s.dir, inventoryFile, s.image)
	expect(t, err, "prod-4: gateway has no effect")
}

func TestRecipientsAreComparedWithThePrivateKey(t *testing.T) {
	key := must.Get(agekey.Generate())
	for place, s := range map[string]*site{`libvirt.hcl:\d\d: `: oldSite(t), "backup.pub:1: ": newSite(t)} {
		s.secrets = map[string][]byte{clusterdir.BackupKey: []byte(key.String())}
		expect(t, s.differences().Blocked(), place+".*"+key.Recipient().String())
		s.write(clusterdir.BackupPublicKey, key.Recipient().String())
		expect(t, s.differences(), none)
	}
}

func TestScrapeTargetsAreWrittenOrCompared(t *testing.T) {
	const jobs = "monitoring/prometheus.yml"
	s := newSite(t)
	update := func() { must.NoError(t, s.open().Facts().UpdateMonitoring(s.run(), false)) }
	s.write(jobs, "# ours\ntargets: [192.0.2.11:9810, 192.0.2.12:9810, 192.0.2.19:9810]")
	update()
	expect(t, s.differences().Warnings(), "yml:2: the scrape targets lack 192.0.2.13.*no machine has the scrape target 192.0.2.19")
	s.remove(jobs)
	update()
	s.add("prod-4", longForm)
	expect(t, s.differences(), none)
	update()
	expect(t, s.read(jobs), `"192.0.2.14:9810"\], labels: \{node: "prod-4"\}`)
}

func TestOldFounderIsRewrittenWhole(t *testing.T) {
	s := oldSite(t)
	surface.Stored(t, "a84684a9/bootstrap.state", founderFormat, surface.InFile(s.dir.Path(FounderFile), func() error {
		return s.open().RecordSeeds(s.forNew(), "prod-1")
	}))
}
