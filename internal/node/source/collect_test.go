package source

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	seedHCL   = "cluster_name = \"seeded\"\n"
	staticNet = "version: 2\nethernets: {eth0: {addresses: [192.0.2.7/24]}}\n"
	badNet    = "version: 2\nbridges: {br0: {dhcp4: true}}\n"
)

type texts map[string]string

// seeded is a machine whose disks are files.
type seeded struct {
	*Sources
	t   *testing.T
	log bytes.Buffer
}

func newSeeded(t *testing.T) *seeded {
	m := &seeded{t: t}
	m.Sources = &Sources{Root: t.TempDir(), Log: slog.New(hints.NewTextHandler(&m.log, nil))}
	m.put("/run/hostcheck/.keep", nil)
	m.attach("vda", make([]byte, 64<<10))
	return m
}

func (m *seeded) put(path string, content []byte) {
	must.NoError(m.t, os.MkdirAll(filepath.Dir(m.path(path)), 0o700))
	must.NoError(m.t, os.WriteFile(m.path(path), content, 0o600))
}

func (m *seeded) attach(device string, image []byte) {
	m.put("/sys/class/block/"+device, nil)
	m.put("/dev/"+device, image)
}

func (m *seeded) image(files texts, key crypto.Signer) []byte {
	contents := map[string][]byte{}
	for name, content := range files {
		contents[name] = []byte(content)
	}
	image, err := seed.Image(contents, key)
	must.NoError(m.t, err)
	return image
}

// run has a script write /dev/sr0 from files.
func (m *seeded) run(files texts, script string) {
	for name, content := range files {
		m.put("/in/"+name, []byte(content))
	}
	m.put("/sys/class/block/sr0", nil)
	cmd := exec.Command("sh", "-ec", "PATH=$PATH:/usr/sbin; "+script)
	cmd.Dir = m.path("/in")
	if out, err := cmd.CombinedOutput(); err != nil {
		m.t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func (m *seeded) trustKeys(keys ...ed25519.PrivateKey) {
	file := []byte("# A comment.\n")
	for _, key := range keys {
		encoded, err := signature.PublicPEM(key.Public())
		must.NoError(m.t, err)
		file = append(file, encoded...)
	}
	m.put("/usr/lib/strongroom/seed-keys.pem", file)
}

func testKey(n byte) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{n}, 32)) }

// finds collects the seeds, and expects node.hcl from a source.
func (m *seeded) finds(source string) {
	m.t.Helper()
	must.NoError(m.t, m.Collect(m.t.Context()))
	if d, err := m.Find(m.t.Context()); err != nil || d.Source != source || string(d.Content) != seedHCL {
		m.t.Fatalf("got %q from %q, %v; want node.hcl from %s", d.Content, d.Source, err, source)
	}
}

func (m *seeded) fails(reason string) {
	m.t.Helper()
	must.NoError(m.t, m.Collect(m.t.Context()))
	if _, err := m.Find(m.t.Context()); err == nil || !strings.Contains(hints.Render(err), reason) {
		m.t.Fatalf("got %v, want %q", err, reason)
	}
	if d, n, _, err := m.Offline(m.t.Context()); d.Content != nil || n != nil || err != nil {
		m.t.Fatalf("the early step gets %q, %v, %v", d.Content, n, err)
	}
}

func (m *seeded) stores(want texts) {
	m.t.Helper()
	got := texts{}
	entries, _ := os.ReadDir(m.path(credentialStore))
	for _, e := range entries {
		content, _ := os.ReadFile(m.path(credentialStore + "/" + e.Name()))
		got[e.Name()] = string(content)
		if info, _ := e.Info(); info.Mode() != 0o600 {
			m.t.Errorf("%s has the mode %s", e.Name(), info.Mode())
		}
	}
	if !maps.Equal(got, want) {
		m.t.Errorf("stored credentials: got %v, want %v", got, want)
	}
}

// address returns the first address in the platform's network data.
func (m *seeded) address() string {
	m.t.Helper()
	_, n, _, err := m.Offline(m.t.Context())
	if must.NoError(m.t, err); n == nil || len(n.Ethernets) == 0 {
		return ""
	}
	return n.Ethernets[0].Addresses[0]
}

func TestSeedFromCloudLocalds(t *testing.T) {
	for _, format := range []string{"iso9660", "vfat"} {
		m := newSeeded(t)
		m.run(texts{"user": "#cloud-config\nhostname: a\n", "vendor": seedHCL, "network": staticNet},
			"cloud-localds -f "+format+" -H vault-1 -N network -V vendor ../dev/sr0 user")
		m.finds("cidata@sr0:vendor-data")
		if _, n, _, _ := m.Offline(t.Context()); m.address() != "192.0.2.7/24" || n.Hostname != "vault-1" {
			t.Errorf("%s: network %+v", format, n)
		}
	}
}

func TestSeedFromAConfigurationDrive(t *testing.T) {
	m := newSeeded(t)
	m.run(texts{
		"openstack/latest/user_data": seedHCL,
		"openstack/content/0000":     "key",
		"openstack/latest/meta_data.json": `{"uuid": "83679162-1378-4288-a2d4-70e13ec132aa",
			"files": [{"path": "/strongroom.tls.key", "content_path": "/content/0000"}]}`,
		"openstack/latest/network_data.json": `{"links": [{"id": "a", "ethernet_mac_address": "02:00:00:00:00:01"}],
			"networks": [{"link": "a", "type": "ipv4", "ip_address": "192.0.2.8", "netmask": "255.255.255.0"}]}`,
	}, "genisoimage -quiet -V config-2 -J -r -o ../dev/sr0 .")
	m.put("/sys/class/dmi/id/product_name", []byte("OpenStack Nova\n"))
	m.put("/sys/class/dmi/id/product_uuid", []byte("83679162-1378-4288-a2d4-70e13ec132aa\n"))
	m.finds("config-2@sr0:user-data")
	m.stores(texts{node.CredentialKey: "key"})
	if got := m.address(); got != "192.0.2.8/24" {
		t.Errorf("address %q", got)
	}
	id, err := m.Machine(t.Context())
	if names := id.Names(); err != nil || len(names) != 1 || !strings.HasPrefix(names[0], "firmware 8367") {
		t.Errorf("the machine's name has changed to %q, %v", names, err)
	}
}

func TestOlderSourcesKeepPrecedenceAndDHCP(t *testing.T) {
	for name, drive := range map[string]texts{
		"cloud-config": {"user-data": "#cloud-config\n", "network-config": staticNet},
		"plain YAML":   {"user-data": "hostname: a\n", "network-config": badNet},
		"a node.hcl":   {seed.Config: "a = 1", "network-config": staticNet},
		"broken gzip":  {seed.Config: "\x1f\x8bbroken"},
	} {
		m := newSeeded(t)
		m.attach("sr0", m.image(drive, nil))
		m.put(node.ConfigPath, []byte(seedHCL))
		m.finds(node.ConfigPath)
		if got := m.address(); got != "" {
			t.Errorf("%s: the node moves to %s", name, got)
		}
	}
}

func TestTwoSeedsComplementEachOtherOrConflict(t *testing.T) {
	m := newSeeded(t)
	ours := m.image(texts{seed.Config: seedHCL, node.CredentialKey: "key", "strongroom.tls.kye": "x"}, nil)
	m.attach("sr0", m.image(texts{"user-data": "#cloud-config\n", "network-config": staticNet}, nil))
	m.attach("sr1", ours)
	m.attach("sdb", ours) // a second path to the same medium
	m.finds("cidata@sr1:node.hcl")
	m.stores(texts{node.CredentialKey: "key"})
	if m.address() != "192.0.2.7/24" || !strings.Contains(m.log.String(), "no credential has this name") {
		t.Errorf("address %q, log:\n%s", m.address(), &m.log)
	}
	if record, _ := os.ReadFile(m.path(seedPath)); bytes.Contains(record, []byte(`"key"`)) {
		t.Errorf("the agent can read a credential: %s", record)
	}
	m.attach("sdb", m.image(texts{"network-config": strings.Replace(staticNet, ".7", ".9", 1)}, nil))
	m.finds("cidata@sr1:node.hcl")
	if _, _, _, err := m.Offline(t.Context()); err == nil || !strings.Contains(hints.Render(err), "another network") {
		t.Errorf("two networks: %v", err)
	}
	m.attach("sdb", m.image(texts{node.CredentialKey: "other"}, nil))
	m.fails("cidata@sdb and cidata@sr1 differ in strongroom.tls.key")
	m.attach("sdb", m.image(texts{seed.Config: "a = 1"}, nil))
	m.fails("differ in node.hcl")
	m.stores(texts{node.CredentialKey: "key"})
}

func TestUnusableNetworkDataAreReportedTogetherWithNodeHCL(t *testing.T) {
	m := newSeeded(t)
	m.attach("sr0", m.image(texts{seed.Config: seedHCL, "network-config": badNet}, nil))
	m.finds("cidata@sr0:node.hcl")
	d, n, source, err := m.Offline(t.Context())
	if d.Content == nil || n != nil || source != "cidata@sr0" || err == nil || !strings.Contains(hints.Render(err), "bridges") {
		t.Errorf("node.hcl %q, network %v from %q, error %v", d.Content, n, source, err)
	}
}

func TestSeedThatIsLateChangedOrGone(t *testing.T) {
	m := newSeeded(t)
	m.fails("no seed")
	m.attach("sr0", m.image(texts{seed.Config: seedHCL, node.CredentialKey: "1", node.CredentialToken: "t"}, nil))
	m.finds("cidata@sr0:node.hcl")
	m.attach("sr0", m.image(texts{seed.Config: seedHCL, node.CredentialKey: "2"}, nil))
	m.finds("cidata@sr0:node.hcl")
	m.attach("sr0", nil)
	m.finds("cidata@sr0:node.hcl")
	m.stores(texts{node.CredentialKey: "2"})
	for _, want := range []string{"appeared after the network", "the seed is gone"} {
		if !strings.Contains(m.log.String(), want) {
			t.Errorf("the log lacks %q:\n%s", want, &m.log)
		}
	}
	must.NoError(m.t, os.Remove(m.path(seedPath))) // as a reboot does
	m.fails("no seed")
}

func TestBootWaitsForASeedOnlyIfTheImageSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		newSeeded(t).fails("no seed")
		m := newSeeded(t)
		m.put("/usr/lib/strongroom/seed-wait", []byte("20\n"))
		time.AfterFunc(2900*time.Millisecond, func() { m.attach("sdb", m.image(texts{seed.Config: seedHCL}, nil)) })
		m.finds("cidata@sdb:node.hcl")
		if waited := time.Since(start); waited != 3*time.Second {
			t.Errorf("waited %s", waited)
		}
	})
}

func TestSignedSeeds(t *testing.T) {
	files := texts{seed.Config: seedHCL, node.CredentialKey: "secret"}
	m := newSeeded(t)
	m.trustKeys(testKey(1), testKey(2))
	signed := m.image(files, testKey(2))
	v, _ := volume.Open(bytes.NewReader(signed))
	extended, _ := v.Files()
	extended["network-config"] = []byte(staticNet)
	added, _ := volume.WriteISO(seed.Label, extended)
	for reason, images := range map[string][][]byte{
		"is not signed": {m.image(files, nil)},
		"was changed":   {m.image(files, testKey(3)), bytes.Replace(signed, []byte("secret"), []byte("public"), 1), added},
	} {
		for _, image := range images {
			m.attach("sr0", image)
			m.fails(reason)
			m.stores(texts{})
		}
	}
	// What is not signed adds nothing, even if it surrounds a signed seed.
	m.attach("sr0", m.image(texts{
		"user-data": string(seed.Text(signed)), "network-config": staticNet, node.CredentialCA: "ca",
	}, nil))
	m.finds("cidata@sr0:user-data:node.hcl")
	m.stores(texts{node.CredentialKey: "secret"})
	if got := m.address(); got != "" {
		t.Errorf("the address %s is not signed", got)
	}
}

func TestSecureBootRequiresASignedVolume(t *testing.T) {
	for _, state := range []string{"\x06\x00\x00\x00\x01", "unknown"} {
		m := newSeeded(t)
		m.put("/sys/firmware/efi/efivars/"+secureBootVariable, []byte(state))
		m.attach("sr0", m.image(texts{seed.Config: seedHCL, node.CredentialKey: "key"}, testKey(1)))
		m.fails("must be signed unless Secure Boot is off")
		m.stores(texts{})
		m.trustKeys(testKey(1))
		m.finds("cidata@sr0:node.hcl")
	}
}

func TestOpenStackMetadataServiceIsTheLastResort(t *testing.T) {
	n := cloudtest.NewNetwork(t)
	requests := 0
	n.Metadata(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests++; r.URL.Path == "/openstack/latest/user_data" {
			_, _ = w.Write([]byte(seedHCL))
		}
	}))
	m, simulated := newSeeded(t), n.Machine("")
	m.Fetcher, m.MetadataEgress = simulated.Fetcher, simulated.MetadataEgress
	m.fails("not found")
	m.put("/sys/class/dmi/id/product_name", []byte("OpenStack Nova\n"))
	m.finds("openstack-user-data")
	m.trustKeys(testKey(1))
	m.fails("not found")
	m.trustKeys()
	m.put(node.ConfigPath, []byte(seedHCL))
	m.finds(node.ConfigPath)
	if _, err := m.Machine(t.Context()); err != nil || requests != 1 {
		t.Errorf("%d requests, want 1; %v", requests, err)
	}
}
