package world

import (
	"context"
	_ "embed"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"syscall"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

//go:embed attach.sh
var attachScript string

// hardwareDir is the part of a node's directory that attach.sh uses.
const hardwareDir = "hardware"

// Node is a container of the lab that boots an [Image]. Its disk is in memory. It boots again when it reboots.
type Node struct {
	w         *World
	name      string
	image     *Image
	directory string
	onDisk    bool // see [Node.UseDisk]
	console   proctest.Log
	badImages sync.Map // see [Node.CloseGate]

	mu       sync.Mutex
	cutPower func() // nil: it is off
	startTPM func() // nil: it has none
}

// NewNode plugs in a machine with an empty disk, whose data partition has this size. It needs root.
func (w *World) NewNode(name, address string, image *Image, dataMiB int) *Node {
	w.Plug(name, address)
	return w.newNode(name, image, dataMiB)
}

// NewUnpluggedNode is [World.NewNode] for a caller that puts the port eth0 into [Node.Network] itself.
func (w *World) NewUnpluggedNode(name string, image *Image, dataMiB int) *Node {
	w.Shell(`ip netns add $1 && ip -n $1 link set lo up`, name)
	return w.newNode(name, image, dataMiB)
}

func (w *World) newNode(name string, image *Image, dataMiB int) *Node {
	n := &Node{w: w, name: name, image: image, directory: filepath.Join(Directory, name)}
	put(n.Path(hardwareDir), overlay.File("/attach.sh", attachScript))
	w.Shell(`cd $1 && mkdir var && ln -s var/efi efi && mkdir -m 700 $2/credentials && ln ../hosts $2`, n.directory, hardwareDir)
	n.format(dataMiB)
	w.t.Cleanup(func() {
		n.Kill()
		if !n.onDisk {
			n.showFailure()
		}
	})
	return n
}

func (n *Node) showFailure() {
	if console := n.console.String(); n.w.t.Failed() && console != "" {
		n.w.t.Logf("the console of %s ends with:\n%s", n.name, console[max(0, len(console)-2000):])
		n.w.t.Logf("the journal of %s ends with:\n%s", n.name, n.Journal("--lines=120"))
	}
}

func (n *Node) format(dataMiB int) {
	n.w.Shell(`cd $1 && rm -f disk.raw seed.iso && touch disk.raw seed.iso && echo $2 > machine-id &&
		mount -t tmpfs -o mode=755 none var && mkdir -p var/efi .$3 .$4 && mount -t tmpfs -o size=$5m none .$3 && mount -t tmpfs none .$4`,
		n.directory, uuid.NewString(), servertest.Product().Data, servertest.Product().Audit, fmt.Sprint(dataMiB))
}

// Provide sets systemd's credentials of the next boot, by name. Those of [SealBlock] are added.
func (n *Node) Provide(credentials map[string][]byte) {
	all := map[string][]byte{"strongroom.seal.token": []byte(SealToken), "strongroom.seal.ca": n.w.SealCA}
	maps.Copy(all, credentials)
	for name, content := range all {
		must.Do(os.WriteFile(filepath.Join(n.directory, hardwareDir, "credentials", name), content, 0o600))
	}
}

// SetSerial gives the machine's firmware a serial number.
func (n *Node) SetSerial(serial string) { n.setFirmware("product_serial", serial, 0o400) }

// SetModel makes the machine's firmware name a vendor and a product.
func (n *Node) SetModel(vendor, product string) {
	n.setFirmware("sys_vendor", vendor, 0o444)
	n.setFirmware("product_name", product, 0o444)
}

func (n *Node) setFirmware(field, value string, mode os.FileMode) {
	put(n.Path(hardwareDir), overlay.Fragment{Path: "/dmi/id/" + field, Content: []byte(value + "\n"), Mode: mode})
}

// Network returns the path of the machine's network namespace.
func (n *Node) Network() string { return networkOf(n.name) }

// Console returns what the machine has printed in all its boots.
func (n *Node) Console() string { return n.console.String() }

// InsertSeed puts the volume of a seed into the drive of a machine that is off.
func (n *Node) InsertSeed(volume []byte) { must.Do(os.WriteFile(n.Path("seed.iso"), volume, 0o600)) }

// Start switches the machine on, unless it runs. It does not wait for the boot.
func (n *Node) Start() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cutPower != nil {
		return
	}
	if n.startTPM != nil {
		n.startTPM()
	}
	power, cut := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { n.Operate(power, nil) })
	n.cutPower = func() {
		cut()
		running.Wait()
	}
}

// Operate is [Node.Start] for a caller that controls the power itself. It returns when the machine is off. Closing the
// button makes the machine shut down.
func (n *Node) Operate(power context.Context, button <-chan struct{}) {
	for n.boot(power, button) {
	}
}

// boot runs the machine until it reboots, shuts down or loses its power.
func (n *Node) boot(power context.Context, button <-chan struct{}) (restarts bool) {
	root := n.load()
	defer func() { must.Do(syscall.Unmount(root.Directory, syscall.MNT_DETACH)) }()
	network := must.Get(os.Open(networkOf(n.name)))
	defer network.Close()
	restarts, err := container.Machine(n.directory).RunRoot(power, root,
		container.Options{Network: network, Console: &n.console, Hardware: hardwareDir, PowerButton: button})
	select {
	case <-button: // It kills an engine that has only just started.
		return false
	default:
	}
	if err != nil && power.Err() == nil {
		n.w.t.Errorf("%s does not boot: %v", n.name, err)
	}
	return restarts
}

// Kill cuts the power. The disk stays.
func (n *Node) Kill() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cutPower != nil {
		n.cutPower()
		n.cutPower = nil
	}
}

// Erase cuts the power, and gives the machine an empty disk.
func (n *Node) Erase(dataMiB int) {
	n.Kill()
	n.w.Shell(`umount --recursive $1/var`, n.directory)
	n.format(dataMiB)
}

// DeleteData empties the data partition of a machine that is off. Its journal stays for the test to read.
func (n *Node) DeleteData() { n.w.Shell(`umount $1`, n.Path(servertest.Product().Data)) }

// Move gives the machine another address.
func (n *Node) Move(address string) {
	n.w.Shell(`ip -n $1 -4 address flush dev eth0 && ip -n $1 address add $2/24 dev eth0`, n.name, address)
}

// Path returns where the test finds a file of the machine's /var.
func (n *Node) Path(name string) string { return filepath.Join(n.directory, name) }

// Journal returns the output of journalctl for the machine.
func (n *Node) Journal(arguments ...string) string {
	return readJournal(n.Path("/var/log/journal"), arguments)
}

// AuditJournal is [Node.Journal] for the audit entries of an image with log shipping.
func (n *Node) AuditJournal(arguments ...string) string {
	return readJournal(n.Path(servertest.Product().Audit+"/journal"), arguments)
}

func readJournal(directory string, arguments []string) string {
	out, _ := exec.Command("journalctl", append(arguments, "--directory", directory)...).CombinedOutput()
	return string(out) // it explains its own failure
}

// Run runs a command line on the running machine, and panics if it fails.
func (n *Node) Run(line string) {
	n.w.Shell(`nsenter --all --target $1 $2`, filepath.Base(n.systemd()), line)
}

// firstSystemd does not match the children of systemd that still have its name.
var firstSystemd = regexp.MustCompile(`(?ms)^Name:\tsystemd$.*^NSpid:[\t0-9]*\t1$`)

// systemd returns the directory in /proc of the running machine's first process.
func (n *Node) systemd() string {
	own := must.Get(os.Stat(networkOf(n.name)))
	for _, process := range must.Get(filepath.Glob("/proc/[0-9]*")) {
		status, _ := os.ReadFile(process + "/status") // It may have ended.
		network, err := os.Stat(process + "/ns/net")
		if err == nil && firstSystemd.Match(status) && os.SameFile(network, own) {
			return process
		}
	}
	panic(n.name + " does not run")
}
