//go:build boot && slow

package boot

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
	"github.com/strongroom/strongroom/internal/platform/lab/emptyrack"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// rackImageVariable passes the baked image to the test's run in its network namespace.
const rackImageVariable = "STRONGROOM_RACK_IMAGE"

func rackParameters(keyFile string) map[string]string {
	public := must.Get(signature.PublicPEM(must.Get(sign.OpenKey(keyFile)).Public()))
	return map[string]string{"seed_keys": string(public), "secure_boot": "on", "data_encryption": "tpm"}
}

// rackRecipe describes a signed image for the lab's rack. Its seed key lies beside its directory.
var rackRecipe = sync.OnceValue(func() recipe {
	r := recipe{name: "rack", formats: []string{image.FormatRaw, image.FormatNetboot},
		netboot: image.Netboot{InstallDisk: install.RackDisk, InstallURL: imagelab.RackInstallURL}}
	must.Do(os.WriteFile(r.dir()+".key", must.Get(nodekey.Encode(must.Get(nodekey.New()))), 0o600))
	r.parameters = rackParameters(r.dir() + ".key")
	return r
})

// enterRack runs the test once more in namespaces of its own. It returns the directory of the image in that run, and
// nothing in this one.
func enterRack(t *testing.T) string {
	if nstest.IsInside() {
		return os.Getenv(rackImageVariable)
	}
	dir := baked(t, rackRecipe())
	slot(t, 1)
	nstest.Rerun(t, t.Output(), rackImageVariable+"="+dir)
	return ""
}

// openRack does what imagebuild does with the files of a site.
func openRack(t *testing.T, site, imageDir string) *rack.Rack {
	inv, err := inventory.Load(filepath.Join(site, "rack.hcl"))
	must.NoError(t, err)
	profile := checktest.Compile(t, control.Profile{Server: "vault", Platform: "vm", Layout: "sealed",
		Distribution: "debian/trixie", Parameters: rackParameters(inv.SeedKey)}).Profile
	session, err := nodeclient.Open(filepath.Join(site, "contexts.yaml"), "")
	must.NoError(t, err)
	start := time.Now()
	r := &rack.Rack{Inventory: inv, RootHash: manifestOf(t, imageDir).RootHash, Limits: rack.DefaultLimits(),
		Image: validate.Image{Server: vaultProduct(), Parameters: profile.Parameters, Level: feature.Current},
		Say:   func(name, sentence string) { t.Logf("%4.0f s %s: %s", time.Since(start).Seconds(), name, sentence) }}
	r.Use(session)
	r.Limits.Pace = 15 * time.Second // Each request starts a process, which takes an emulated node seconds.
	_, err = inv.Check(r.Image)
	must.NoError(t, err)
	return r
}

// TestRackInstallsAndErasesAMachine has a machine with Secure Boot and an NVMe disk. It has only a VLAN over a bond, without
// DHCP, and gets the installer as a virtual medium. The node starts a cluster that issues its certificates.
func TestRackInstallsAndErasesAMachine(t *testing.T) {
	t.Parallel()
	dir := enterRack(t)
	if dir == "" {
		return
	}
	ctx := t.Context()
	site := t.TempDir()
	hardware, err := emptyrack.Start(ctx, emptyrack.Options{Machines: 1, TPM: true, Dir: t.TempDir(), Log: testLog()})
	must.NoError(t, err)
	defer hardware.Close()
	m := hardware.Machines[0]
	defer func() {
		if console, _ := os.ReadFile(m.ConsoleLog); t.Failed() {
			t.Logf("the console ends with:\n%s", tail(console, 8000))
		}
	}()
	m.Disk.NVMe = true
	m.NetworkFirst = true
	seal, err := imagelab.NewRackSite(ctx, hardware, imagelab.RackSiteOptions{
		Dir: site, Image: dir, SeedKey: dir + ".key", OperatorPort: operator.DefaultPort, OwnIssuer: true,
		VaultBinary: servertest.Binary(t, servertest.Vault),
		Boot:        []string{"medium"}, Networks: map[string]string{m.Name: m.PlugIntoTrunk(trunkVLAN)},
	})
	must.NoError(t, err)
	defer seal.Close()
	r := openRack(t, site, dir)

	must.NoError(t, r.Up(ctx, rack.Selection{}))
	status := must.Get(r.Status(ctx))[0]
	if status.Power != "on" || status.Verdict != "pass" || status.RaftRole != "leader" || len(status.Notices) > 0 {
		t.Errorf("the status is %+v", status)
	}
	_, reboot, _ := strings.Cut(string(must.Get(os.ReadFile(m.ConsoleLog))), "installed: restarting from the disk")
	requireOwnEntryFirst(t, reboot)
	member := must.Get(r.Node(m.Address.String()))
	must.NoError(t, certify.Renew(ctx, []*nodeclient.Node{member})[0].Err)

	m.Stop()
	requireSeedWithoutSecrets(t, site, m)
	must.NoError(t, r.Erase(ctx, rack.Erasure{Name: m.Name, Abandon: true, Confirm: func(string) error { return nil }}))
	records := must.Get(filepath.Glob(filepath.Join(site, "rack.state", "erasures", "*")))
	if len(records) != 1 {
		t.Fatalf("the records of erasures are %q", records)
	}
	record := string(must.Get(os.ReadFile(records[0])))
	for _, want := range []string{`"sanitize": "NVMe `, "nvme-QEMU_NVMe_Ctrl_system", status.NodeID} {
		if !strings.Contains(record, want) {
			t.Errorf("the record lacks %q:\n%s", want, record)
		}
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

func TestRackShellReachesTheBMCsAndLeavesNothing(t *testing.T) {
	t.Parallel()
	dir := enterRack(t)
	if dir == "" {
		return
	}
	// This run has no other test, so it may change the environment.
	temporary := t.TempDir()
	must.NoError(t, os.Setenv("TMPDIR", temporary))
	must.NoError(t, os.Setenv("VAULT_TOKEN", "for a real cluster"))
	var out strings.Builder
	shell := imagelab.RackShell{Hardware: emptyrack.Options{Machines: 2}, Stdout: &out, Stderr: t.Output(),
		Site: imagelab.RackSiteOptions{Image: dir, SeedKey: dir + ".key", VaultBinary: servertest.Binary(t, servertest.Vault)},
		Command: []string{"/bin/sh", "-ec", `test -z "$VAULT_TOKEN"; test -s "$VAULT_CACERT"; test -s rack.hcl
			curl -fsSk -u "admin:$(cat node-2/bmc-password)" https://10.0.2.12/redfish/v1/Systems/1`}}
	if err := shell.Run(t.Context()); err != nil || !strings.Contains(out.String(), `"PowerState":"Off"`) {
		t.Errorf("%v: %s", err, &out)
	}
	if left, _ := os.ReadDir(temporary); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}
