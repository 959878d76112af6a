package world

import (
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

//go:embed boot.sh
var bootScript string

// Node is a machine that boots an [Image] with the real systemd, in a container. It boots again when it reboots.
type Node struct {
	w         *World
	name      string
	image     *Image
	directory string
	cgroup    string

	mu       sync.Mutex
	off      chan struct{} // closed when the machine has lost its power; nil: it is off
	startTPM func()        // nil: it has none
}

// NewNode plugs in a machine with an empty disk, whose data partition has this size. It needs root.
func (w *World) NewNode(name, address string, image *Image, dataMiB int) *Node {
	n := &Node{w: w, name: name, image: image, directory: filepath.Join(Directory, name)}
	w.Plug(name, address)
	w.Shell(`mkdir -p $1/root $1/var $1/cgroup $1/credentials && mount -t cgroup2 none $1/cgroup`, n.directory)
	// systemd needs a control group of its own. It is made below that of the test.
	groups, err := os.ReadFile("/proc/self/cgroup")
	must.Do(err)
	_, own, _ := strings.Cut("\n"+string(groups), "\n0::")
	n.cgroup, err = os.MkdirTemp(filepath.Join(n.directory, "cgroup", strings.TrimSpace(own)), "strongroom-test-")
	must.Do(err)
	must.Do(os.Chmod(n.cgroup, 0o755)) // Services of other accounts read it, as they do on a machine.
	n.format(dataMiB)
	w.t.Cleanup(func() {
		n.Kill()
		must.Do(os.Remove(n.cgroup))
		if w.t.Failed() {
			w.t.Logf("the journal of %s ends with:\n%s", name, n.Journal("--lines=120"))
		}
	})
	return n
}

func (n *Node) format(dataMiB int) {
	n.w.Shell(`cd $1 && echo $2m > size && echo $3 > machine-id && mount -t tmpfs -o mode=755 none var &&
		mkdir -p .$4 .$5 && mkdir -m 1777 var/tmp && install -d -g 101 -m 2755 var/log/journal &&
		mount -t tmpfs -o size=$2m none .$4 && mount -t tmpfs none .$5`,
		n.directory, fmt.Sprint(dataMiB), fmt.Sprintf("%x", rand.Text()[:16]), n.image.product.Data, n.image.product.Audit)
}

// Provide sets the credentials of the next boot, by name. Those of [SealBlock] are added.
func (n *Node) Provide(credentials map[string][]byte) {
	all := map[string][]byte{"strongroom.seal.token": []byte(SealToken), "strongroom.seal.ca": n.w.SealCA}
	maps.Copy(all, credentials)
	for name, content := range all {
		must.Do(os.WriteFile(filepath.Join(n.directory, "credentials", name), content, 0o600))
	}
}

// Start switches the machine on, unless it runs. It does not wait for the boot.
func (n *Node) Start() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.off != nil {
		return
	}
	if n.startTPM != nil {
		n.startTPM()
	}
	n.off = make(chan struct{})
	go n.run(n.off)
}

// run boots the machine until it loses its power.
func (n *Node) run(off chan struct{}) {
	defer close(off)
	for {
		joinGroup := []string{"sh", "-c", `echo $$ > "$0/cgroup.procs" && exec "$@"`, n.cgroup}
		container := nstest.CommandLine(nstest.Container,
			"sh", "-c", bootScript, "boot", n.directory, n.image.directory, n.image.Hostcheck, n.image.Server,
			n.image.product.Binary, n.image.product.Data)
		boot := n.w.Command(n.name, append(joinGroup, container...)...)
		out, err := boot.CombinedOutput()
		n.removeGroups()
		n.mu.Lock()
		on := n.off == off
		n.mu.Unlock()
		if on && err != nil {
			n.w.t.Errorf("%s does not boot: %v: %s", n.name, err, out)
		}
		if !on || err != nil {
			return
		}
	}
}

// removeGroups removes the control groups that systemd has made, as soon as their processes have ended.
func (n *Node) removeGroups() {
	var groups []string
	must.Do(filepath.WalkDir(n.cgroup, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && name != n.cgroup {
			groups = append(groups, name)
		}
		return err
	}))
	for _, name := range slices.Backward(groups) {
		for err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist); err = os.Remove(name) {
			time.Sleep(20 * time.Millisecond)
		}
	}
}

// Kill cuts the power. The disk stays.
func (n *Node) Kill() {
	n.mu.Lock()
	off := n.off
	n.off = nil
	n.mu.Unlock()
	for off != nil {
		must.Do(os.WriteFile(filepath.Join(n.cgroup, "cgroup.kill"), []byte("1"), 0))
		select {
		case <-off:
			return
		case <-time.After(100 * time.Millisecond): // it was just booting again
		}
	}
}

// Erase cuts the power, and gives the machine an empty disk.
func (n *Node) Erase(dataMiB int) {
	n.Kill()
	n.w.Shell(`umount --recursive $1/var`, n.directory)
	n.format(dataMiB)
}

// Enlarge sets the size that the data partition has from the next boot on.
func (n *Node) Enlarge(dataMiB int) {
	must.Do(os.WriteFile(filepath.Join(n.directory, "size"), fmt.Appendf(nil, "%dm", dataMiB), 0o600))
}

// Move gives the machine another address.
func (n *Node) Move(address string) {
	n.w.Shell(`ip -n $1 -4 address flush dev eth0 && ip -n $1 address add $2/24 dev eth0`, n.name, address)
}

// Path returns where the test finds a file of the machine's /var.
func (n *Node) Path(name string) string { return filepath.Join(n.directory, name) }

// Journal returns the output of journalctl for the machine.
func (n *Node) Journal(arguments ...string) string {
	out, _ := exec.Command("journalctl", append(arguments, "--directory", n.directory+"/var/log/journal")...).CombinedOutput()
	return string(out) // it explains its own failure
}
