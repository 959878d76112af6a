//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	siteControls = `family: acme
controls:
  - id: acme-banner-shown
    title: The banner of Acme is in place
    severity: must
    stage: boot
    refs: ["ACME 12.3"]
    rationale: Legal asks for it.
    resources:
      - file: {path: /etc/acme-banner, mode: "0644", uid: 0, gid: 0, content: "keep out\n"}
`
	waivedFault = "network-syn-floods-survived"
	siteWaivers = "waivers:\n  - {control: " + waivedFault + ", reason: the lab asks for it, owner: the tests, expires: 2099-12-31}\n"
)

// networkNode boots an image with many features from the network, and keeps its data on a disk.
type networkNode struct {
	site
	dir     string // of the image
	data    *qemu.Disk
	transit *imagelab.Transit
	seal    map[string][]byte // the credentials for it

	// What the first boot leaves for the second.
	id    string
	sizes map[string]float64
	token string // of an administrator
}

// TestNodeBootsFromTheNetwork uses one image in three boots. Only the last does not depend on an earlier one.
func TestNodeBootsFromTheNetwork(t *testing.T) {
	t.Parallel()
	n := &networkNode{site: newSite(t), data: emptyDisk(t)}
	r := recipe{
		name: "network", formats: []string{image.FormatRaw, image.FormatNetboot}, controls: siteControls, waivers: siteWaivers,
		parameters: map[string]string{"log_shipping": "journal-upload", "audit_rotate_size": "1M", "node_config_ca": string(n.authority.CA())},
		packages:   []string{"procps"},
		drift:      []overlay.Fragment{sysctlFault("net.ipv4.tcp_syncookies", "0")},
	}
	r.addScripts(awaitRotation, takeReadings, leaveUpload, makeDrift, findNoUpload, renewCertificate)
	n.dir = baked(t, r)
	n.transit, n.seal = n.startTransit(t)
	n.serveBundle(t, n.dir, os.DirFS(ipxeDir), nil)
	receiver := n.receiveLogs(t)

	if t.Run("BIOS", func(t *testing.T) { n.bootFirst(t, receiver) }) {
		t.Run("UEFI HTTP", n.bootAgain)
	}
	t.Run("Secure Boot and a foreign disk", func(t *testing.T) { refuseForeignDisk(t, n.dir) })
}

func (n *networkNode) credentials() map[string][]byte {
	files := map[string][]byte{node.CredentialCA: n.authority.CA(), node.CredentialOperatorCA: n.operators.CA}
	maps.Copy(files, n.seal)
	return files
}

// bootFirst loads kernel, initrd and root with the iPXE in the ROM of the network card. The node has no certificate, and
// orders one from the PKI of another Vault. That is away at first, as after a power cut. The node becomes a cluster.
func (n *networkNode) bootFirst(t *testing.T, receiver logReceiver) {
	n.offerACME(t, n.transit)
	figures := n.receiveStats(t)
	files := n.credentials()
	config := n.config(memberBlocks, n.transit.Block(), logsBlock, statsBlock, acmeBlock, "retire \"shutdown\" {}\n")
	files[seed.Config] = []byte("virtual_ips = [\"192.0.2.10\"]\n" + allowACME(config))
	node := n.start(t, qemu.Config{BIOS: true, Extra: []*qemu.Disk{n.data}, Credentials: bySMBIOS(files)})
	node.Trust().ServerName = n.lease.Host() // Its certificate is not for the forwarded ports.

	awaitConsole(t, node, "cannot get a certificate for", "Failed to start hostcheck-conf")
	awaitReason(t, node, "cannot get a certificate for")
	must.NoError(t, n.segment.Expose(imagelab.TransitPort, n.transit.Address))
	awaitOpenGate(t, node)
	document := verdictOf(t, node)
	requireImage(t, document, n.dir)
	n.id = document.Host.NodeID

	requireOutcome(t, document, control.Pass, "acme-banner-shown", "logs-shipped", "audit-log-rotated", "audit-journal-unlimited")
	requireOutcome(t, document, control.Waived, waivedFault)
	requireOutcome(t, document, control.Pending, "api-audit-devices-two")
	awaitMetrics(t, node, `hostcheck_waiver_expiry_timestamp_seconds{check="`+waivedFault+`"}`)
	requireUI(t, node, false)

	server := underLoad(t, node)
	n.sizes = filesystemSizes(t, node)
	t.Run("the server restores a snapshot", func(t *testing.T) { requireRestore(t, node, server) })
	n.token = n.setUpCluster(t, server)
	server.SetToken(n.token)
	t.Run("StatsD gets the figures", func(t *testing.T) { awaitStats(t, figures) })
	t.Run("the audit log is rotated", func(t *testing.T) { requireRotation(t, node, server) })
	t.Run("the logs reach their receiver", func(t *testing.T) { receiver.requireAudit(t, node) })
	for _, s := range []script{takeReadings, leaveUpload, makeDrift} {
		s.run(t, node, server)
	}
	awaitCountedDrift(t, node)
	powerOff(t, node)
	requireConsole(t, node, "this node stays a member: ")

	disk := raw(t, n.data)
	t.Run("hostcheck reads what the distribution's programs show", func(t *testing.T) { compareReadings(t, takeReadings.results(t, disk)) })
	t.Run("the agent is notified of each drift", func(t *testing.T) { requireNotifiedDrift(t, makeDrift.results(t, disk)) })
}

// leaveUpload and findNoUpload stand for a restore that a power cut has interrupted. The next start must free its room.
var (
	leaveUpload  = script{"leave-upload", "install -o vault -g vault -m 600 /dev/null /var/lib/vault/tmp/snapshot\n"}
	findNoUpload = script{"find-no-upload", "test ! -e /var/lib/vault/tmp/snapshot\n"}
)

// bootAgain has the firmware load the unified kernel image by HTTP itself, after the disk was enlarged. The node downloads
// node.hcl from the URL in a DHCP option, changes to the bond of that file, and downloads its certificate.
func (n *networkNode) bootAgain(t *testing.T) {
	enlarge(t, n.data)
	config := n.config(memberBlocks, n.transit.Block(), logsBlock, operatorBlock, snapshotBlock, downloadedTLS, lateBond(n.lease))
	web := n.serveConfig(t, config)
	n.segment.SetBoot(n.lease, network.Boot{HTTP: fmt.Sprintf("http://%s/%s", network.Host, netboot.HTTPBootName)})
	node := n.start(t, qemu.Config{HTTPBoot: true, SecondPort: true, Extra: []*qemu.Disk{n.data}, Credentials: bySMBIOS(n.credentials())})

	awaitOpenGate(t, node)
	document := awaitMember(t, node)
	if document.Host.NodeID != n.id {
		t.Errorf("the node id was %q, and is %q", n.id, document.Host.NodeID)
	}
	requireMemberControls(t, document)
	requireOutcome(t, document, control.Pass, "network-as-described", "network-links-up")
	requireConsole(t, node, "changing to the network of node.hcl")
	requireDataGrown(t, node, n.sizes)

	server := vaultOf(t, node)
	server.SetToken(n.token)
	findNoUpload.run(t, node, server)
	t.Run("a renewed certificate is used without a restart", func(t *testing.T) { web.requireRenewal(t, node, server) })
	n.newAdmin(t).useEachOperation(t, node, server, config)
	requireUndisturbed(t, node)
}

// awaitOpenGate waits until the node has a certificate, and has let its server start.
func awaitOpenGate(t *testing.T, node *imagelab.Node) {
	t.Helper()
	await(t, node, "an open gate", bootTimeout, func(ctx context.Context) error {
		_, err := node.Page(ctx, "/livez")
		return err
	})
}

// refuseForeignDisk boots a signed iPXE with Secure Boot. Its script has another command line, which the signed image ignores.
// So the node gets as far as its data disk. That has foreign data, and must stay as it is.
func refuseForeignDisk(t *testing.T, dir string) {
	signer := must.Get(bakery()).image
	ipxe := fstest.MapFS{"snponly.efi": {Data: signed(t, signer, must.Get(os.ReadFile(ipxeDir+"/snponly.efi")))}}
	original := string(must.Get(os.ReadFile(filepath.Join(dir, image.FormatNetboot, netboot.ScriptName))))
	changed := strings.ReplaceAll(original, bundleOf(t, dir).CommandLine, "console=ttyS0 root=/dev/vda")
	if changed == original {
		t.Fatal("the script has no command line")
	}
	s := newSite(t)
	s.serveBundle(t, dir, ipxe, []byte(changed))
	disk, digest := foreignDisk(t, "data", 3<<30)
	before := digest()

	node := s.start(t, qemu.Config{SecureBoot: enrolled(t, dir), Extra: []*qemu.Disk{disk}, Credentials: bySMBIOS(s.files())})
	awaitConsole(t, node, "data disk: /dev/vda is not modified: it has data: ext4", "Dependency failed for vault.service")
	requireServerDown(t, node)
	must.NoError(t, node.Close())
	if digest() != before {
		t.Error("the foreign disk has changed")
	}
}
