//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

const (
	trunkVLAN = 100
	// byName replaces the lab's rule, which allows every port of the host. These destinations need not exist.
	byName = `egress = ["db.example.net:5432", "10.4.0.7:636"]`
)

// bondedNetwork is a VLAN over a bond, whose first port carries the traffic. The second VLAN leads nowhere, and makes
// the node route by source address.
func bondedNetwork(lease *network.Lease) string {
	return fmt.Sprintf(`network {
  hostname    = "bonded"
  ntp_servers = ["%[4]s"]
  nameservers {
    addresses = ["%[4]s"]
    search    = ["lab"]
  }
  ethernet "first" {
    match { macaddress = "%[1]s" }
  }
  ethernet "second" {
    match { macaddress = "%[2]s" }
  }
  bond "bond0" {
    interfaces = ["first", "second"]
    mode       = "active-backup"
    primary    = "first"
  }
  vlan "bond0.%[5]d" {
    id        = %[5]d
    link      = "bond0"
    addresses = ["%[3]s/24", "2001:db8::7/64"]
    route {
      to  = "default"
      via = "%[4]s"
    }
  }
  vlan "other" {
    id        = 200
    link      = "bond0"
    mtu       = 1400
    addresses = ["192.0.2.7/24"]
  }
}
`, lease.MAC, qemu.SecondMAC(lease), lease.Address, network.Gateway, trunkVLAN)
}

// seedDisk is a cidata volume with the credentials of a node.
func seedDisk(t *testing.T, credentials []qemu.Credential) *qemu.Disk {
	t.Helper()
	files := seedFiles(credentials)
	files[seed.Config] = regexp.MustCompile(`egress += \[.*\]`).ReplaceAll(files[seed.Config], []byte(byName))
	return newDisk(t, writeSeed(t, files, nil))
}

func TestBootWithNetworkBlock(t *testing.T) {
	t.Parallel()
	authority := newAuthority(t)
	// The clock is synchronised only if the block's time server replaces this one.
	parameters := map[string]string{"ntp_source": "server 203.0.113.123 iburst", "node_config_ca": string(authority.CA())}
	for _, name := range []string{"trixie", "bookworm"} {
		t.Run(name, func(t *testing.T) {
			r := recipe{name: "network-" + name, distribution: "debian/" + name, parameters: parameters}
			if err := bake(t.Context(), r); err != nil {
				t.Fatal(err)
			}
			image := filepath.Join(workDir, r.name, "disk.raw")
			t.Run("cidata and a bond without DHCP", func(t *testing.T) { bootOnBond(t, authority, image) })
			t.Run("URL", func(t *testing.T) { bootWithLateNetwork(t, authority, image) })
		})
	}
}

// bootWithLateNetwork has a node download node.hcl with an address from DHCP, and then change to a bond.
func bootWithLateNetwork(t *testing.T, authority *imagelab.Authority, image string) {
	segment, lease := newSegment(t)
	handed, document := withoutConfig(t, authority, lease)
	asked := serveConfig(t, segment, lease, authority, fmt.Appendf(document, `network {
  hostname    = "late"
  ntp_servers = ["%[3]s"]
  nameservers { addresses = ["%[3]s"] }
  ethernet "only" {
    match { macaddress = "%[1]s" }
  }
  bond "bond0" {
    interfaces = ["only"]
    mode       = "active-backup"
    addresses  = ["%[2]s/24"]
  }
}
`, lease.MAC, lease.Address, network.Gateway))
	late := startAs(t, authority, qemu.Config{
		Disk: newDisk(t, image), UUID: qemu.NewUUID(), Network: segment, Credentials: handed, SecondPort: true,
	})
	report := verdictOf(t, late)
	requirePass(t, report)
	if asked.Load() == 0 {
		t.Error("the node did not download node.hcl, and has one")
	}
	requireOutcome(t, report, "network-as-described", control.Pass)
	requireOutcome(t, report, "network-links-up", control.Pass)
	awaitShown(t, late, time.Second, "changing to the network of node.hcl")
	powerOff(t, late)
	requireUndisturbed(t, late, "vault")
}

// bootOnBond gives a node everything on a volume, connects it to a trunk, and cuts the link that it uses. The node has
// strict egress, and its seal is behind a proxy.
func bootOnBond(t *testing.T, authority *imagelab.Authority, image string) {
	segment, lease := newSegment(t)
	segment.SetTrunk(lease, network.Trunk{VLAN: trunkVLAN})
	seal, secrets := sealBehindProxy(t, segment, authority)
	credentials, err := authority.Credentials(imagelab.IdentityOf(lease, imagelab.Services{}, bondedNetwork(lease), seal))
	if err != nil {
		t.Fatal(err)
	}
	credentials = append(credentials, secrets...)
	bonded := startAs(t, authority, qemu.Config{
		Disk: newDisk(t, image), Extra: []*qemu.Disk{seedDisk(t, credentials)}, UUID: qemu.NewUUID(),
		Network: segment, SecondPort: true,
	})
	document := verdictOf(t, bonded)
	requirePass(t, document)
	for _, id := range []string{
		"network-as-described", "network-links-up", "seed-reader-confined", "outbound-resolver-running",
	} {
		requireOutcome(t, document, id, control.Pass)
	}
	page, err := bonded.Metrics(t.Context())
	if err != nil || !strings.Contains(string(page), "hostcheck_outbound_refused_packets_total") {
		t.Errorf("refused connections are not counted; error %v", err)
	}
	awaitShown(t, bonded, time.Second, "seed found", "cidata")

	serves := func(ctx context.Context) error {
		status, _, err := bonded.Get(ctx, imagelab.PortAPI, "/v1/sys/seal-status")
		if err == nil && status != http.StatusOK {
			err = fmt.Errorf("status %d", status)
		}
		return err
	}
	reports := func(id string, want control.Outcome) func(context.Context) error {
		return func(ctx context.Context) (err error) {
			if document, _, err = bonded.Report(ctx); err != nil {
				return err
			}
			for _, c := range document.Controls {
				if c.ID == id && c.Outcome == want {
					return nil
				}
			}
			return fmt.Errorf("the outcome of %s is not %s", id, want)
		}
	}
	await := func(what string, limit time.Duration, try func(context.Context) error) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		began := time.Now()
		if err := bonded.Poll(ctx, time.Second, try); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		t.Logf("%s after %.1f s", what, time.Since(began).Seconds())
	}
	await("the server answers", time.Minute, serves)
	if err := bonded.SetLink(t.Context(), 0, false); err != nil {
		t.Fatal(err)
	}
	await("the server answers on the second port", 30*time.Second, serves)
	await("the bond is reported as degraded", 8*time.Minute, reports("network-links-up", control.Fail))
	if document.Verdict != check.Pass {
		t.Errorf("a dead port changes the verdict: %v", &imagelab.VerdictError{Report: document})
	}
	requireOutcome(t, document, "network-as-described", control.Pass)
	await("the clock follows the block's server", 6*time.Minute, reports("clock-synchronised", control.Pass))
	requireUnsealsItself(t, bonded)
	powerOff(t, bonded)
	requireUndisturbed(t, bonded, "vault")
}
