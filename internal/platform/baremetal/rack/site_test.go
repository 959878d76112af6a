package rack

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/reconcile/departure"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

const imageSize, diskSize = 2 << 20, 6 << 20

var rootHash = strings.Repeat("ab", 32)

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(hints.Render(err), part) {
			t.Fatalf("want an error with %q, got: %v", part, err)
		}
	}
}

func put(t testing.TB, path string, content []byte) {
	t.Helper()
	must.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must.NoError(t, os.WriteFile(path, content, 0o600))
}

// partitioned creates a disk with one partition.
func partitioned(t *testing.T, path, name string) {
	put(t, path, nil)
	must.NoError(t, os.Truncate(path, diskSize))
	sfdisk := exec.Command("sfdisk", "--quiet", "--no-reread", "--no-tell-kernel", path)
	sfdisk.Stdin = strings.NewReader("label: gpt\nstart=2048, size=2048, name=" + name + "\n")
	if out, err := sfdisk.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// site is a rack of simulated machines. Each has the lab's BMC, and runs the real installer on a disk in a file.
type site struct {
	*Rack
	t        *testing.T
	dir      string
	key      crypto.Signer
	order    install.Order
	ca       *certtest.CA
	httpPort int
	// top and shared are further lines at the top of the inventory, and in its node block.
	top, shared string
	machines    []*box
	said        proctest.Log
}

// box is a simulated machine.
type box struct {
	*bmctest.BMC
	site       *site
	name, root string
	mac        net.HardwareAddr
	keys       string // further keys of its machine block
	manual     bool   // the inventory has no bmc block for it
	// hook is called with each line of the installer's console, and may block.
	hook func(ctx context.Context, line string)

	mu     sync.Mutex
	status *operator.NodeStatus // nil: no node runs
	boot   context.Context      // of that node
	seed   map[string][]byte
}

func newSite(t *testing.T, machines int, options ...bmctest.Options) *site {
	s := &site{t: t, dir: t.TempDir(), ca: certtest.NewCA(t, certtest.Today()), httpPort: porttest.Reserve(t)}
	s.key, _ = nodekey.New()
	private, err := nodekey.Encode(s.key)
	must.NoError(t, err)
	put(t, filepath.Join(s.dir, "seed.key"), private)
	put(t, filepath.Join(s.dir, "operators.pem"), certtest.NewCA(t, certtest.Today()).PEM)
	s.bake()
	public, err := signature.PublicPEM(s.key.Public())
	must.NoError(t, err)
	profile := checktest.Compile(t, checktest.Profile()).Profile
	image := validate.Image{Server: checktest.Product(t, profile), Parameters: maps.Clone(profile.Parameters), Level: feature.Current}
	image.Parameters["seed_keys"] = string(public)
	s.Rack = &Rack{Image: image, RootHash: rootHash, Ask: s.ask,
		Say:    func(name, sentence string) { fmt.Fprintf(&s.said, "%s: %s\n", name, sentence) },
		Limits: Limits{Parallel: 10, Wait: time.Minute, Grace: time.Minute, Quorum: time.Second, Pace: 20 * time.Millisecond}}
	s.Guard = guardOf(s.Rack, func() (quorum.API, error) { return nil, errors.New("there is no cluster") })
	options = append(options, make([]bmctest.Options, machines)...)
	for i := range machines {
		s.machines = append(s.machines, s.newBox(fmt.Sprint("m", i+1), byte(i+1), options[i]))
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.said.String())
		}
	})
	s.load()
	return s
}

// guardOf returns the guard that the rack commands use.
func guardOf(r *Rack, connect func() (quorum.API, error)) departure.Guard {
	return departure.Guard{Connect: connect, Audit: &removal.Audit{},
		Removal: removal.Removal{By: "imagebuild rack", Pace: r.Limits.Pace, Timeout: r.Limits.Quorum}}
}

// bake writes a bundle whose disk image has a real partition table.
func (s *site) bake() {
	partitioned(s.t, filepath.Join(s.dir, "disk.raw"), "strongroom-root")
	disk, err := os.ReadFile(filepath.Join(s.dir, "disk.raw"))
	must.NoError(s.t, err)
	s.bundle(disk[:imageSize])
}

// bundle replaces the netboot bundle.
func (s *site) bundle(disk []byte) {
	dir := filepath.Join(s.dir, "image", "netboot")
	must.NoError(s.t, os.RemoveAll(dir))
	m := netboot.Manifest{RootHash: rootHash}
	for role, content := range map[netboot.Role][]byte{netboot.UnifiedKernel: []byte("installer"), netboot.Kernel: {1},
		netboot.Initrd: {2}, netboot.Root: {3}, netboot.Disk: disk} {
		sum := digest.Bytes(content)
		m.Files = append(m.Files, netboot.File{Role: role, Name: netboot.NameOf(role, sum), Size: int64(len(content)), SHA256: sum})
		put(s.t, filepath.Join(dir, netboot.NameOf(role, sum)), content)
	}
	s.order = install.Order{Image: install.Image{SHA256: digest.Bytes(disk), Size: imageSize, Disk: diskSize},
		URL: fmt.Sprintf("https://localhost:%d/v1/%s", porttest.Reserve(s.t), m.File(netboot.Disk).Name)}
	m.CommandLine = "roothash=" + rootHash + " " + s.order.Arguments()
	_, err := netboot.Finish(s.t.Context(), dir, m, nil)
	must.NoError(s.t, err)
}

func (s *site) newBox(name string, number byte, o bmctest.Options) *box {
	t := s.t
	b := &box{site: s, name: name, root: t.TempDir(), mac: net.HardwareAddr{0x52, 0x54, 0, 0, 1, number}}
	o.MAC, o.OnStart = b.mac, b.start
	b.BMC = bmctest.Start(t, o)
	c, err := redfish.Connect(t.Context(), b.Config)
	must.NoError(t, err)
	defer c.Close()
	d, err := c.Describe(t.Context())
	must.NoError(t, err)
	for path, value := range map[string]string{"sys/class/net/eth0/address": b.mac.String(), "dev/sda": "",
		"sys/class/dmi/id/product_uuid": d.UUID, "sys/class/dmi/id/product_serial": "serial-" + name,
		"sys/block/sda/size": fmt.Sprint(diskSize / 512), "sys/block/sda/ro": "0",
		"sys/block/sda/queue/logical_block_size": "512"} {
		put(t, filepath.Join(b.root, path), []byte(value))
	}
	b.newDisk()
	certificate, key := s.ca.Issue(certtest.Today(), name+".test")
	put(t, filepath.Join(s.dir, name, node.CredentialCert), certificate)
	put(t, filepath.Join(s.dir, name, node.CredentialKey), key)
	put(t, filepath.Join(s.dir, name, "password"), []byte(b.Password+"\n"))
	return b
}

// load writes the inventory of the machines as they are now, and reads it.
func (s *site) load(server ...string) {
	put(s.t, filepath.Join(s.dir, "ca.pem"), s.ca.PEM)
	text := fmt.Sprintf(`image = "image"
seed_key = "seed.key"
disk = "size:%d"
credentials = ["strongroom.tls.ca=ca.pem", "strongroom.operator.ca=operators.pem"]
boot_server {
  http_port = %d
  %s
}
node {
  cluster { name = "test" }
  operator { clients = ["10.0.0.1"] }
  firewall { api_clients = ["10.0.0.1"] }
  %s
}
%s
`, diskSize, s.httpPort, strings.Join(server, "\n"), s.shared, s.top)
	for _, b := range s.machines {
		keys := b.keys
		if !b.manual {
			keys += fmt.Sprintf("\nbmc {\naddress = %q\nusername = %q\npassword = \"file:%s/password\"\nfingerprint = %q\n}",
				b.Config.Address, b.Config.Username, b.name, b.Config.Fingerprint)
		}
		text += fmt.Sprintf(`machine %[1]q {
  mac = %[2]q
  credentials = [%[1]q]
  %[3]s
  node {
    api_addr = "https://%[1]s.test:8200"
    cluster_addr = "https://%[1]s.test:8201"
  }
}
`, b.name, b.mac, keys)
	}
	var err error
	s.Inventory, err = inventory.Parse(filepath.Join(s.dir, "rack.hcl"), []byte(text))
	must.NoError(s.t, err)
	_, err = s.Inventory.Check(s.Image)
	must.NoError(s.t, err)
}

func (s *site) up(names ...string) error { return s.Up(s.t.Context(), Selection{Names: names}) }

// actions returns the plan as one line.
func (s *site) actions(restart bool) string {
	steps, err := s.Plan(s.t.Context(), Selection{Restart: restart})
	must.NoError(s.t, err)
	var actions []string
	for _, step := range steps {
		actions = append(actions, string(step.Action))
	}
	return strings.Join(actions, " ")
}

var errSilent = &net.OpError{Op: "dial", Net: "tcp", Err: errors.New("no route to host")}

func (s *site) ask(_ context.Context, address string) (operator.NodeStatus, error) {
	for _, b := range s.machines {
		if status := b.node(); status != nil && address == b.name+".test" {
			return *status, nil
		}
	}
	return operator.NodeStatus{}, errSilent
}

func (b *box) node() *operator.NodeStatus {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.status == nil || b.boot.Err() != nil {
		return nil
	}
	return b.status
}

// ports returns the MAC addresses that the hardware has, whatever the inventory says.
func (b *box) ports() (macs []string) {
	files, _ := filepath.Glob(filepath.Join(b.root, "sys/class/net/*/address"))
	for _, file := range files {
		content, _ := os.ReadFile(file)
		macs = append(macs, string(content))
	}
	return macs
}

func (b *box) disk() string { return filepath.Join(b.root, "dev/sda") }

func (b *box) newDisk() {
	must.NoError(b.site.t, errors.Join(os.Truncate(b.disk(), 0), os.Truncate(b.disk(), diskSize)))
}

func (b *box) content() []byte {
	content, err := os.ReadFile(b.disk())
	must.NoError(b.site.t, err)
	return content
}

func (b *box) empty() bool { return bytes.Equal(b.content(), make([]byte, diskSize)) }

// targets returns what the machine has booted from so far.
func (b *box) targets() (all []bmc.Target) {
	for _, s := range b.Machine.Starts() {
		all = append(all, s.Target)
	}
	return all
}

func (b *box) wantBoots(want ...bmc.Target) {
	b.site.t.Helper()
	if got := b.targets(); !slices.Equal(got, want) {
		b.site.t.Errorf("%s has booted from %q, want %q", b.name, got, want)
	}
}

// start plays the firmware.
func (b *box) start(ctx context.Context, s bmc.Start) {
	if s.Target == bmc.HTTP || s.Target == bmc.CD {
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, s.URL, nil)
		request.Header.Set("Range", "bytes=0-1048575")
		response, err := bmc.MediaClient().Do(request)
		if err != nil {
			return
		}
		defer response.Body.Close()
		if program, _ := io.ReadAll(response.Body); !bytes.Contains(program, []byte("installer")) {
			return
		}
	}
	if s.Target == bmc.Disk || b.install(ctx, b.root) == nil {
		b.bootDisk(ctx)
	}
}

func (b *box) partitions() []gpt.Partition {
	content := b.content()
	table, err := gpt.Read(bytes.NewReader(content), diskSize)
	if err != nil || table.ProtectiveErr != nil {
		return nil
	}
	return table.Best().Partitions
}

// install does what strongroom-install.service does, in two processes. identity is the root of another machine's /sys.
func (b *box) install(ctx context.Context, identity string) error {
	dir, err := os.MkdirTemp(b.root, "run")
	if err != nil {
		return err
	}
	old, _ := filepath.Glob(filepath.Join(b.root, "sys/block/sda/sda*"))
	for _, partition := range old {
		_ = os.RemoveAll(partition)
	}
	for _, p := range b.partitions() {
		put(b.site.t, filepath.Join(b.root, fmt.Sprint("sys/block/sda/sda", p.Number), "uevent"), []byte("PARTNAME="+p.Label))
	}
	process := func() *install.Rack {
		return &install.Rack{Root: identity, Dir: dir, Order: b.site.order, RootHash: rootHash,
			SeedKeys: []crypto.PublicKey{b.site.key.Public()},
			After:    func(time.Duration) <-chan time.Time { return time.After(20 * time.Millisecond) },
			Log: func(line string) {
				if b.hook != nil {
					b.hook(ctx, line)
				}
			}}
	}
	if _, err := process().Begin(ctx); err != nil {
		return err
	}
	r := process()
	selector, err := r.Begin(ctx)
	if err != nil {
		return err
	}
	state, _, err := r.Examine(selector, nil)
	if err != nil {
		return r.Failed(ctx, err)
	}
	disk, err := install.OpenDevice(filepath.Join(identity, "dev/sda"))
	if err != nil {
		return err
	}
	defer disk.Close()
	return r.Failed(ctx, r.Run(ctx, disk, state))
}

// bootDisk starts a node if the disk has a seed that the image trusts. The partition's random UUID is the node's id.
func (b *box) bootDisk(ctx context.Context) {
	for _, p := range b.partitions() {
		v, err := volume.Open(bytes.NewReader(b.content()[p.Start:][:p.Size]))
		if err != nil {
			continue
		}
		files, err := v.Files()
		if err != nil || seed.Verify(files, []crypto.PublicKey{b.site.key.Public()}) != nil {
			continue
		}
		b.mu.Lock()
		b.boot, b.seed = ctx, files
		b.status = &operator.NodeStatus{Node: operator.Node{NodeID: p.UUID, BootID: rand.Text()}, Cluster: "test",
			MACs: b.ports(), Image: operator.Image{RootHash: rootHash, FeatureLevel: feature.Current}, ConfigDigest: node.Digest(files[seed.Config]), GateOpen: true,
			Verdict: &operator.Verification{Verdict: "pass", Stage: "member"},
			Server:  operator.ServerStatus{State: operator.ServerStandby, Role: "follower", Leader: "https://leader"}}
		b.mu.Unlock()
	}
}
