package world

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// WholeNode is the key of [Node.ProcessorTimes] for all processes, including those of units that have ended.
const WholeNode = "node"

// ProcessorTimes returns what systemd and each running service have used so far.
func (n *Node) ProcessorTimes() map[string]time.Duration {
	top := n.controlGroup()
	times := map[string]time.Duration{WholeNode: usageOf(top), "systemd": usageOf(top + "/init.scope")}
	for _, group := range must.Get(filepath.Glob(top + "/system.slice/*.service")) {
		times[filepath.Base(group)] = usageOf(group)
	}
	return times
}

func (n *Node) controlGroup() string { return n.systemd() + "/root/sys/fs/cgroup" }

func usageOf(group string) time.Duration {
	text, err := os.ReadFile(group + "/cpu.stat")
	if err != nil {
		return 0 // The unit has just ended.
	}
	var microseconds int64
	must.Get(fmt.Sscanf(string(text), "usage_usec %d", &microseconds))
	return time.Duration(microseconds) * time.Microsecond
}

// Freeze keeps a service from running for some time.
func (n *Node) Freeze(service string, length time.Duration) {
	control := filepath.Join(n.controlGroup(), "system.slice", service, "cgroup.freeze")
	must.Do(os.WriteFile(control, []byte("1"), 0))
	time.Sleep(length)
	must.Do(os.WriteFile(control, []byte("0"), 0))
}

// ShrinkLogPartitions gives /var and the audit log about the room that ext4 leaves on their smallest partitions.
func (n *Node) ShrinkLogPartitions() {
	n.w.Shell(`mount -o remount,size=220m $1 && mount -o remount,size=220m $2`, n.Path("/var"), n.Path(servertest.Product().Audit))
}

// UseDisk moves the empty partitions of a new machine from memory to the disk of the test's temporary files.
func (n *Node) UseDisk() {
	n.onDisk = true
	disk := n.w.t.TempDir()
	n.w.Shell(`cd $1 && umount --recursive var && mkdir -m 755 $2/var $2/data $2/audit && mount --bind $2/var var &&
		mkdir -p var/efi .$3 .$4 && mount --bind $2/data .$3 && mount --bind $2/audit .$4`,
		n.directory, disk, servertest.Product().Data, servertest.Product().Audit)
	n.w.t.Cleanup(func() {
		n.Kill()
		n.showFailure()
		n.w.Shell(`umount --recursive --lazy $1/var`, n.directory)
	})
}
