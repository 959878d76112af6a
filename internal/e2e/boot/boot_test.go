//go:build boot

package boot

import (
	"context"
	"encoding/json"
	"fmt"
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

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/agent/boottime"
	"github.com/strongroom/strongroom/internal/agent/watch"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
	"github.com/strongroom/strongroom/internal/testkit/vmlimit"
)

const (
	// requestTimeout allows for a TLS handshake on an emulated processor.
	requestTimeout = 5 * time.Second
	// Each request costs an emulated node time, so these tests ask less often than others.
	pollInterval        = 500 * time.Millisecond
	clusterPollInterval = time.Second
)

func newAuthority(t testing.TB) *imagelab.Authority {
	t.Helper()
	authority, err := imagelab.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	return authority
}

const (
	bootTimeout    = 15 * time.Minute // emulated, a boot takes two minutes on fast cores, and over five on slow ones
	refusalTimeout = 3 * time.Minute
	patienceAfter  = 15 * time.Second // in which a server that must stay down would have come up
)

// slot waits until n more machines may run. The test's end releases them, if the caller has not done so before.
func slot(t testing.TB, n int) (release func()) {
	t.Helper()
	release, err := vmlimit.Acquire(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return release
}

// start boots a node that ends with the test.
func start(t testing.TB, config qemu.Config) *imagelab.Node {
	t.Helper()
	return startConfigured(t, imagelab.NodeConfig{Config: config})
}

func startConfigured(t testing.TB, config imagelab.NodeConfig) *imagelab.Node {
	t.Helper()
	return supervised(t, config, func(config imagelab.NodeConfig) (*imagelab.Node, error) {
		return imagelab.StartNode(t.Context(), newAuthority(t), config)
	})
}

// startAs boots a node with the credentials of the configuration only.
func startAs(t testing.TB, authority *imagelab.Authority, config qemu.Config) *imagelab.Node {
	t.Helper()
	return supervised(t, imagelab.NodeConfig{Config: config}, func(config imagelab.NodeConfig) (*imagelab.Node, error) {
		return imagelab.StartMachine(t.Context(), authority, config)
	})
}

// supervised boots a node when a machine may run, logs its progress, shows the console if the test fails, and ends the node with the test.
func supervised(t testing.TB, config imagelab.NodeConfig, start func(imagelab.NodeConfig) (*imagelab.Node, error)) *imagelab.Node {
	t.Helper()
	release := slot(t, 1)
	config.Log = testLog()
	config.ConsoleLog = filepath.Join(t.TempDir(), "console.log")
	node, err := start(config)
	if err != nil {
		release()
		t.Fatal(err)
	}
	go func() {
		<-node.Done()
		release()
	}()
	stop := node.LogProgress(config.Log, t.Name())
	t.Cleanup(func() {
		stop()
		if t.Failed() {
			text, _ := os.ReadFile(node.ConsoleLog())
			t.Logf("console:\n%s", text)
		}
		if err := node.Close(); err != nil {
			t.Error(err)
		}
	})
	return node
}

func newDisk(t testing.TB, image string) *qemu.Disk {
	t.Helper()
	disk, err := qemu.NewDisk(t.Context(), t.TempDir(), image)
	if err != nil {
		t.Fatal(err)
	}
	return disk
}

func verdictOf(t testing.TB, node *imagelab.Node) *report.Document {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), bootTimeout)
	defer cancel()
	document, _, err := node.AwaitVerdict(ctx)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("verdict %s at stage %s after %.0f s", document.Verdict, document.Stage, node.Uptime().Seconds())
	return document
}

func powerOff(t *testing.T, node *imagelab.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), imagelab.PowerOffTimeout)
	defer cancel()
	pressed := time.Now()
	if _, err := node.PowerOff(ctx); err != nil {
		t.Fatal(err)
	}
	t.Logf("powered off after %.1f s", time.Since(pressed).Seconds())
	console, err := os.ReadFile(node.ConsoleLog())
	if err != nil {
		t.Fatal(err)
	}
	// In order: systemd had to kill nothing, and lost no file system.
	for _, bad := range []string{"timed out. Killing", "Sending SIGKILL to PID", "Failed unmounting", "Failed to unmount"} {
		if strings.Contains(string(console), bad) {
			t.Errorf("the shutdown was not orderly: the console shows %q", bad)
		}
	}
	// hostcheck-leave.service ran while the server still did. One that is sealed or alone has no leadership to give up.
	left := strings.Contains(string(console), "no step-down needed: ") || strings.Contains(string(console), "cannot step down: ")
	if !left || strings.Contains(string(console), "no step-down needed: the local server does not respond") {
		t.Error("the console does not show that hostcheck leave queried the server")
	}
}

// TestBoot boots the image as it was baked, and lets the server do its work in the sandbox that the image gives it:
// systemd's settings, the seccomp filter, the AppArmor profile, the firewall and the file systems. If one of them takes
// away something that Vault needs, that shows as an error here or in the kernel's log.
//
// In `make test-slow` the server does that work in a second boot, on the same disk after it was enlarged.
func TestBoot(t *testing.T) {
	t.Parallel()
	dir, manifest := finished(t)
	diskPath, err := imagelab.DiskOf(dir)
	if err != nil {
		t.Fatal(err)
	}
	tpm, err := qemu.NewTPM(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	config := qemu.Config{Disk: newDisk(t, diskPath), UUID: qemu.NewUUID(), TPM: tpm}
	node := startConfigured(t, imagelab.NodeConfig{Config: config, Blocks: []string{withUI}})
	document := verdictOf(t, node)

	t.Run("every must control passes", func(t *testing.T) {
		if document.Verdict != check.Pass {
			t.Errorf("%v", &imagelab.VerdictError{Report: document})
		}
		judged := 0
		for _, c := range document.Controls {
			if c.Severity != control.Must {
				t.Logf("%s: %s", c.ID, c.Outcome)
				continue
			}
			// At stage run only what asks for a member of a cluster may be left, and what was judged of the tree.
			switch {
			case c.Outcome == control.Pass:
				judged++
			case c.Outcome == control.NotApplicable && c.Stage == control.StageImage, c.Outcome == control.Pending:
			default:
				t.Errorf("%s: %s: %+v", c.ID, c.Outcome, c.Observations)
			}
		}
		if judged < 100 {
			t.Errorf("only %d must controls pass", judged)
		}
	})
	t.Run("root is on verity", func(t *testing.T) {
		if document.Host.RootHash != manifest.RootHash {
			t.Errorf("root hash %q, the manifest says %q", document.Host.RootHash, manifest.RootHash)
		}
		requireOutcome(t, document, "root-verity", control.Pass)
	})
	t.Run("this firmware checks nothing, and the report says so", func(t *testing.T) {
		requireOutcome(t, document, "firmware-secure-boot-on", control.Fail) // TestSecureBoot has one that does
	})
	t.Run("Vault runs, sealed and not initialised", func(t *testing.T) {
		var health struct{ Initialized, Sealed bool }
		status, body, err := node.Get(t.Context(), imagelab.PortAPI, "/v1/sys/health")
		if err != nil || json.Unmarshal(body, &health) != nil {
			t.Fatalf("health: %v %s", err, body)
		}
		if status != http.StatusNotImplemented || health.Initialized || !health.Sealed {
			t.Errorf("health: status %d, %s; want 501, not initialised and sealed", status, body)
		}
	})
	t.Run("the UI answers", func(t *testing.T) { requireUI(t, node, true) })
	if os.Getenv("STRONGROOM_IMAGE") == "" {
		t.Run("the plugin is known", func(t *testing.T) { requireOutcome(t, document, "tenancy-plugins-known", control.Pass) })
	}
	t.Run("metrics tell the verdict", func(t *testing.T) {
		metrics, err := node.Metrics(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(metrics), document.Baseline) {
			t.Errorf("the metrics do not name the baseline %s:\n%s", document.Baseline, metrics)
		}
		boot, err := imagelab.BootTimes(metrics)
		if err != nil || len(boot.Phases) < 3 || !slices.ContainsFunc(boot.Waits, func(p boottime.Part) bool { return p.Name == "vault.service" }) {
			t.Errorf("the metrics tell of a boot with the phases %v and the waits %v, %v", boot.Phases, boot.Waits, err)
		}
	})
	t.Run("its sandbox lets the agent hear all that announces a change", func(t *testing.T) {
		for _, source := range watch.Sources {
			if source == watch.Memory {
				continue // belongs to files
			}
			series := fmt.Sprintf("hostcheck_listening{source=%q} 1\n", source)
			eventually.Succeeds(t, "the metrics contain "+series, 2*time.Minute, func() error {
				metrics, err := node.Metrics(t.Context())
				if err == nil && !strings.Contains(string(metrics), series) {
					return fmt.Errorf("they are:\n%s", metrics)
				}
				return err
			})
		}
	})
	t.Run("its TPM vouches for it", func(t *testing.T) { requireAttested(t, node, dir) })
	t.Run("only the ports of the baseline answer", func(t *testing.T) {
		ports, err := node.Scan(t.Context(), scanned())
		if err != nil {
			t.Fatal(err)
		}
		// Raft's port opens when Vault is unsealed.
		if want := []int{imagelab.PortAPI, imagelab.PortTelemetry}; !slices.Equal(ports.Open, want) {
			t.Errorf("open ports %v, want %v", ports.Open, want)
		}
		t.Logf("%d ports: open %v, refused %v, %d silent", len(scanned()), ports.Open, ports.Closed, len(ports.Filtered))
	})
	t.Run("no SSH", func(t *testing.T) {
		if err := sshHandshake(node.Address(qemu.PortSSH)); err == nil {
			t.Error("an SSH server answers")
		} else {
			t.Log(err)
		}
	})
	identities.record(t, document)
	sizes := filesystemSizes(t, node)
	if !testsuite.Slow {
		t.Run("Vault works in its sandbox", func(t *testing.T) { underLoad(t, node) })
	}
	t.Run("the power button shuts down in order", func(t *testing.T) { powerOff(t, node) })
	requireUndisturbed(t, node, "vault")
	node.Close()
	if !testsuite.Slow {
		return
	}

	enlarge(t, config.Disk)
	t.Run("a second boot is the same node", func(t *testing.T) {
		node := start(t, config)
		again := verdictOf(t, node)
		if document.Host.NodeID == "" || again.Host.NodeID != document.Host.NodeID {
			t.Errorf("node id %q, then %q", document.Host.NodeID, again.Host.NodeID)
		}
		if document.Host.MachineID == "" || again.Host.MachineID != document.Host.MachineID {
			t.Errorf("machine id %q, then %q", document.Host.MachineID, again.Host.MachineID)
		}
		if again.Verdict != check.Pass {
			t.Fatalf("%v", &imagelab.VerdictError{Report: again})
		}
		requireUI(t, node, false)
		requireDataGrown(t, node, sizes)
		underLoad(t, node)
		powerOff(t, node)
		requireUndisturbed(t, node, "vault")
	})
}

// identities compares every machine that the tests have booted with the others.
var identities = identityBook{nodes: map[string]string{}, machines: map[string]string{}}

type identityBook struct {
	mu              sync.Mutex
	nodes, machines map[string]string
}

func (b *identityBook) record(t *testing.T, d *report.Document) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if other, taken := b.nodes[d.Host.NodeID]; taken || d.Host.NodeID == "" {
		t.Errorf("node id %q is that of the node of %s too", d.Host.NodeID, other)
	}
	if other, taken := b.machines[d.Host.MachineID]; taken || d.Host.MachineID == "" {
		t.Errorf("machine id %q is that of the machine of %s too", d.Host.MachineID, other)
	}
	b.nodes[d.Host.NodeID], b.machines[d.Host.MachineID] = t.Name(), t.Name()
}

// scanned are the ports that a scan asks for: the well-known ones and those of usual daemons.
func scanned() []int {
	var ports []int
	for port := 1; port <= 1024; port++ {
		ports = append(ports, port)
	}
	return append(ports, 1883, 2049, 2222, 2375, 2376, 2379, 3000, 3306, 4646, 5000, 5353, 5355, 5432, 6000, 6379, 6443,
		8000, 8080, 8086, 8125, 8126, imagelab.PortAPI, imagelab.PortRaft, 8300, 8443, 8500, 8600, 9000, 9090, 9093, 9100, 9102, 9200, 9323, imagelab.PortTelemetry,
		10250, 11211, 19531, 19532, 27017)
}

func sshHandshake(address string) error {
	conn, err := net.DialTimeout("tcp", address, requestTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(requestTimeout))
	_, _, _, err = ssh.NewClientConn(conn, address, &ssh.ClientConfig{User: "root", HostKeyCallback: ssh.InsecureIgnoreHostKey()})
	return err
}

func requireOutcome(t *testing.T, d *report.Document, id string, want control.Outcome) {
	t.Helper()
	for _, c := range d.Controls {
		if c.ID == id {
			if c.Outcome != want {
				t.Errorf("control %s: %s, want %s: %+v", id, c.Outcome, want, c.Observations)
			}
			return
		}
	}
	t.Errorf("control %s is not in the report", id)
}

// requireVaultDown watches for a while: the agent judges a closed gate again and again, and a
// server that it lets start later is as wrong as one that starts at once.
func requireVaultDown(t *testing.T, node *imagelab.Node) {
	t.Helper()
	select {
	case <-time.After(patienceAfter):
	case <-node.Done():
		t.Fatal("the node went down")
	}
	ports, err := node.Scan(t.Context(), []int{imagelab.PortAPI, imagelab.PortRaft, imagelab.PortTelemetry})
	if err != nil {
		t.Fatal(err)
	}
	if want := []int{imagelab.PortTelemetry}; !slices.Equal(ports.Open, want) {
		t.Errorf("open ports %v, want %v: Vault stays down and the reason leaves the node", ports.Open, want)
	}
}

// requireOnlyFailure wants one must control to fail, and with it the verdict of the gate.
func requireOnlyFailure(t *testing.T, document *report.Document, id string) {
	t.Helper()
	if document.Verdict != check.Fail || document.Stage != control.StageBoot {
		t.Errorf("verdict %s at stage %s, want fail at stage boot", document.Verdict, document.Stage)
	}
	for _, c := range document.Blocking() {
		if c.ID != id {
			t.Errorf("control %s: %s, and only %s was broken: %+v", c.ID, c.Outcome, id, c.Observations)
		}
	}
	requireOutcome(t, document, id, control.Fail)
	identities.record(t, document)
}

// One byte of the root file system is another one. It lies in the first block, which no boot
// can do without, and behind the superblock: the file system would mount, so what refuses is
// the hash tree.
func TestBootWithFlippedByte(t *testing.T) {
	t.Parallel()
	dir, manifest := finished(t)
	diskPath, err := imagelab.DiskOf(dir)
	if err != nil {
		t.Fatal(err)
	}
	const behindSuperblock = 2048
	disk := newDisk(t, diskPath)
	flipped := false
	for _, p := range manifest.Partitions {
		if p.Label == "strongroom-root" {
			if err := disk.FlipByte(t.Context(), p.Start+behindSuperblock); err != nil {
				t.Fatal(err)
			}
			flipped = true
		}
	}
	if !flipped {
		t.Fatalf("no root partition among %+v", manifest.Partitions)
	}
	node := start(t, qemu.Config{Disk: disk, UUID: qemu.NewUUID()})
	requireRefusal(t, node, verityRefuses)
	// A panic resets the machine, and the lab does not start it again.
	ctx, cancel := context.WithTimeout(t.Context(), refusalTimeout)
	defer cancel()
	if shutdown, err := node.Wait(ctx); err != nil || shutdown.Reason == "guest-shutdown" {
		t.Fatalf("shutdown %+v, error %v; want a reset", shutdown, err)
	}
}

// verityRefuses is the kernel's panic at a block that does not match the root hash.
const verityRefuses = "dm-verity device corrupted"

// requireRefusal waits until the console shows why the boot has ended. Silence would prove nothing, because a healthy
// boot can take longer than any wait.
func requireRefusal(t *testing.T, node *imagelab.Node, reason string) {
	t.Helper()
	if shown := awaitText(t, node.Machine, "hostcheck-gate.service", reason); shown != reason {
		t.Fatalf("the boot has reached %s", shown)
	}
	if _, _, err := node.Get(t.Context(), imagelab.PortTelemetry, "/livez"); err == nil {
		t.Fatal("the node has come up")
	}
	t.Logf("refused after %.0f s", node.Uptime().Seconds())
}

// swapDisk is a disk with one swap partition, named "intruder".
func swapDisk(t *testing.T) *qemu.Disk {
	t.Helper()
	const start, size = 1 << 20, 64 << 20
	dir := t.TempDir()
	partition, whole := filepath.Join(dir, "swap"), filepath.Join(dir, "swap.raw")
	for path, length := range map[string]int64{partition: size, whole: start + size + 1<<20} {
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(path, length); err != nil {
			t.Fatal(err)
		}
	}
	if err := run(t.Context(), "mkswap", partition); err != nil {
		t.Fatal(err)
	}
	table := exec.CommandContext(t.Context(), "sfdisk", "--quiet", whole)
	table.Stdin = strings.NewReader(fmt.Sprintf("label: gpt\nstart=%d, size=%d, type=S, name=intruder\n", start/512, size/512))
	if output, err := table.CombinedOutput(); err != nil {
		t.Fatalf("sfdisk: %v: %s", err, output)
	}
	content, err := os.ReadFile(partition)
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(whole, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteAt(content, start); err != nil {
		t.Fatal(err)
	}
	return newDisk(t, whole)
}
