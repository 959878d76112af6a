//go:build boot && slow

package boot

import (
	"crypto/tls"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
	"github.com/strongroom/strongroom/internal/platform/lab/emptyrack"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/reconcile/departure"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/vmlimit"
)

// rackImageVariable passes the baked image to the test's run in its network namespace.
const rackImageVariable = "STRONGROOM_RACK_IMAGE"

func rackParameters(t *testing.T, keyFile string) map[string]string {
	key, err := sign.OpenKey(keyFile)
	must.NoError(t, err)
	public, err := signature.PublicPEM(key.Public())
	must.NoError(t, err)
	return map[string]string{"seed_keys": string(public), "secure_boot": "on", "data_encryption": "tpm"}
}

// rackImage returns the directory of a signed image for the lab's rack. Its seed key lies beside the directory.
func rackImage(t *testing.T) string {
	if dir := os.Getenv(rackImageVariable); dir != "" {
		return dir
	}
	slot(t, vmlimit.Count())
	dir := filepath.Join(workDir, "rack")
	key, err := nodekey.New()
	must.NoError(t, err)
	private, err := nodekey.Encode(key)
	must.NoError(t, err)
	must.NoError(t, os.WriteFile(dir+".key", private, 0o600))
	must.NoError(t, bake(t.Context(), recipe{name: "rack", parameters: rackParameters(t, dir+".key"),
		formats: []string{image.FormatRaw, image.FormatNetboot},
		netboot: image.Netboot{InstallDisk: install.RackDisk, InstallURL: imagelab.RackInstallURL}}))
	return dir
}

// openRack does what imagebuild does with the files of a site.
func openRack(t *testing.T, site, imageDir string) *rack.Rack {
	inv, err := inventory.Load(filepath.Join(site, "rack.hcl"))
	must.NoError(t, err)
	manifest, err := imagelab.ReadManifest(filepath.Join(imageDir, image.ManifestName))
	must.NoError(t, err)
	profile := checktest.Compile(t, control.Profile{Server: "vault", Platform: "vm", Layout: "sealed",
		Distribution: "debian/trixie", Parameters: rackParameters(t, inv.SeedKey)}).Profile
	session, err := nodeclient.Open(filepath.Join(site, "contexts.yaml"), "")
	must.NoError(t, err)
	start := time.Now()
	r := &rack.Rack{Inventory: inv, RootHash: manifest.RootHash, Limits: rack.DefaultLimits(),
		Image: validate.Image{Server: vaultProduct(t), Parameters: profile.Parameters, Level: feature.Current},
		Say:   func(name, sentence string) { t.Logf("%4.0f s %s: %s", time.Since(start).Seconds(), name, sentence) }}
	r.Use(session)
	r.Limits.Pace = 15 * time.Second // Each request starts a process, which takes an emulated node seconds.
	_, err = inv.Check(r.Image)
	must.NoError(t, err)
	return r
}

// asRollout logs in to a node with the role rollout, the only one that administrators may write.
func asRollout(t *testing.T, site string, m *emptyrack.Machine) (quorum.API, error) {
	ca, err := os.ReadFile(filepath.Join(site, "ca.pem"))
	must.NoError(t, err)
	pair, err := tls.LoadX509KeyPair(filepath.Join(site, "admin.pem"), filepath.Join(site, "admin.pem"))
	must.NoError(t, err)
	c, err := imagelab.NewClient(fmt.Sprintf("https://%s:%d", m.Address, imagelab.PortAPI),
		&tls.Config{RootCAs: certificates.Pool(ca), Certificates: []tls.Certificate{pair}})
	must.NoError(t, err)
	login := func(role string) {
		secret, err := c.Logical().Write("auth/cert/login", map[string]any{"name": role})
		must.NoError(t, err)
		c.SetToken(secret.Auth.ClientToken)
	}
	login("admins")
	_, err = c.Logical().Write("auth/cert/certs/rollout", map[string]any{"certificate": string(ca),
		"allowed_dns_sans": "admin.people.lab", "token_policies": "strongroom-rollout"})
	login("rollout")
	return &rollout.Source{Client: c, APIPort: imagelab.PortAPI}, err
}

// Each machine boots the installer in another way, with Secure Boot. The first has only a VLAN over a bond, without DHCP,
// and the second has an NVMe disk. After a power cut, no server of the rack is running.
func TestRackUpTakesEmptyMachinesToACluster(t *testing.T) {
	imageDir := rackImage(t)
	if !nstest.Inside(t, rackImageVariable+"="+imageDir) {
		return
	}
	ctx, site := t.Context(), t.TempDir()
	hardware, err := emptyrack.Start(ctx, emptyrack.Options{Machines: 3, TPM: true, Dir: t.TempDir(), Log: testLog()})
	must.NoError(t, err)
	defer hardware.Close()
	defer func() {
		for _, m := range hardware.Machines {
			if console, _ := os.ReadFile(m.ConsoleLog); t.Failed() {
				t.Logf("the console of %s ends with:\n%s", m.Name, console[max(0, len(console)-8000):])
			}
		}
	}()
	program, err := serverBinary(vaultProduct(t), image.AMD64)
	must.NoError(t, err)
	networks := map[string]string{"node-1": hardware.Machines[0].PlugIntoTrunk(trunkVLAN)}
	hardware.Machines[1].Disk.NVMe = true
	for _, m := range hardware.Machines {
		m.NetworkFirst = true
	}
	seal, err := imagelab.NewRackSite(ctx, hardware, imagelab.RackSiteOptions{Dir: site, Image: imageDir, SeedKey: imageDir + ".key",
		OperatorPort: operator.DefaultPort, VaultBinary: program, Boot: []string{"medium", "http", "pxe"}, Networks: networks,
		OwnIssuer: true})
	must.NoError(t, err)
	defer seal.Close()
	r := openRack(t, site, imageDir)
	r.Guard = departure.Guard{Connect: func() (quorum.API, error) { return asRollout(t, site, hardware.Machines[0]) },
		Removal: removal.Removal{By: "imagebuild rack", Pace: r.Limits.Pace, Timeout: r.Limits.Quorum},
		Audit:   &removal.Audit{Folder: t.TempDir(), Say: func(sentence string) { t.Log(sentence) }}}
	members := func() (ids []string) {
		t.Helper()
		must.NoError(t, r.Up(ctx, rack.Selection{}))
		all, err := r.Status(ctx)
		must.NoError(t, err)
		leaders := 0
		for _, s := range all {
			if ids = append(ids, s.NodeID); s.RaftRole == "leader" {
				leaders++
			}
			if s.Power != "on" || s.Verdict != "pass" || s.RaftRole == "" || len(s.Notices) > 0 {
				t.Errorf("%+v", s)
			}
		}
		if leaders != 1 {
			t.Errorf("%d leaders: %+v", leaders, all)
		}
		return ids
	}
	first := members()
	for _, m := range hardware.Machines {
		console, err := os.ReadFile(m.ConsoleLog)
		must.NoError(t, err)
		_, reboot, _ := strings.Cut(string(console), "installed: restarting from the disk")
		requireOwnEntryFirst(t, reboot)
	}

	// The third node has its next certificate from the intermediate CA, and starts with it after the power cut.
	third := must.Get(r.Node(hardware.Machines[2].Address.String()))
	must.NoError(t, certify.Renew(ctx, []*nodeclient.Node{third})[0].Err)

	running := hardware.Machines[2].VM()
	members()
	if hardware.Machines[2].VM() != running {
		t.Error("the second run has restarted a member")
	}

	must.NoError(t, r.Erase(ctx, rack.Erasure{Name: "node-2", Replace: true, Confirm: func(string) error { return nil }}))
	records, err := filepath.Glob(filepath.Join(site, "rack.state", "erasures", "*"))
	if err != nil || len(records) != 1 {
		t.Fatalf("the records of erasures are %q: %v", records, err)
	}
	record, err := os.ReadFile(records[0])
	must.NoError(t, err)
	for _, want := range []string{`"sanitize": "NVMe `, "nvme-QEMU_NVMe_Ctrl_system", first[1]} {
		if !strings.Contains(string(record), want) {
			t.Errorf("the record lacks %q:\n%s", want, record)
		}
	}
	replaced := members()
	if replaced[0] != first[0] || replaced[1] == first[1] || replaced[2] != first[2] {
		t.Errorf("the node ids were %q, and are %q after node-2 was replaced", first, replaced)
	}

	for _, m := range hardware.Machines {
		m.Stop()
		requireSeedWithoutSecrets(t, site, m)
	}
	r.Inventory.SeedKey = "" // No server can start without it.
	r.Inventory.ClusterCA = ""
	if after := members(); strings.Join(after, " ") != strings.Join(replaced, " ") {
		t.Errorf("the node ids were %q, and are %q after a power cut", replaced, after)
	}
}

// requireSeedWithoutSecrets searches the whole disk of a machine that is off.
func requireSeedWithoutSecrets(t *testing.T, site string, m *emptyrack.Machine) {
	disk := raw(t, m.Disk)
	defer os.Remove(disk)
	contains := func(text string) bool { return exec.Command("grep", "-qF", "--", text, disk).Run() == nil }
	token := must.Get(os.ReadFile(filepath.Join(site, m.Name, imagelab.SealToken)))
	if !contains(`names = ["` + m.Name) {
		t.Errorf("%s: the search does not even find the seed's node.hcl", m.Name)
	}
	if contains(string(token)) {
		t.Errorf("%s: the seal's token can be read from the disk", m.Name)
	}
}
