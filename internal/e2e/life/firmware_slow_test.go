//go:build slow

package life

import (
	"bytes"
	"context"
	"crypto"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// box is a machine with the lab's BMC. It runs the real installer on a disk in a file, and then boots a container.
type box struct {
	*containers
	name string
	root string // contains its /sys and its /dev

	powered sync.Mutex // held from a start until the power is off
	program installer  // that it has last booted
	seedID  string     // of the installation that the container has
	node    *world.Node
}

// deliver returns another machine, which is off and has an empty disk.
func (c *containers) deliver() machine {
	c.delivered++
	b := &box{containers: c, name: fmt.Sprint("box-", c.delivered)}
	b.root = filepath.Join(world.Directory, b.name)
	mac := net.HardwareAddr{0x52, 0x54, 0, 0, 1, c.delivered}
	controller := bmctest.Start(c.t, bmctest.Options{MAC: mac, OnStart: b.start})
	session := must.Get(redfish.Connect(c.t.Context(), controller.Config))
	id := must.Get(session.Describe(c.t.Context())).UUID
	must.NoError(c.t, session.Close())
	controller.Password = bmcPassword

	for name, value := range map[string]string{"class/net/eth0/address": mac.String(), "class/dmi/id/product_uuid": id,
		"block/sda/size": fmt.Sprint(diskSize / 512), "block/sda/ro": "0", "block/sda/queue/logical_block_size": "512"} {
		write(filepath.Join(b.root, "sys", name), []byte(value))
	}
	write(b.disk(), make([]byte, diskSize))
	return machine{mac.String(), controller.Config.Address, controller.Config.Fingerprint, func() {
		controller.Machine.Stop()
		b.powered.Lock()
		defer b.powered.Unlock()
		b.say(b.name, "has lost its power")
	}}
}

func (b *box) disk() string { return b.root + "/dev/sda" }

// start plays the firmware.
func (b *box) start(ctx context.Context, s bmc.Start) {
	b.powered.Lock()
	defer b.powered.Unlock()
	var err error
	if s.Target != bmc.Disk {
		err = b.bootInstaller(ctx, s.URL)
	}
	if err == nil {
		err = b.bootDisk(ctx, s)
	}
	if err != nil && ctx.Err() == nil {
		b.say(b.name, "does not boot: "+hints.Render(err))
	}
}

func (b *box) partitions() []gpt.Partition {
	disk := must.Get(os.Open(b.disk()))
	defer disk.Close()
	table, err := gpt.Read(disk, diskSize)
	if err != nil || table.ProtectiveErr != nil {
		return nil
	}
	return table.Best().Partitions
}

// showPartitions does what the kernel does when it finds the disk.
func (b *box) showPartitions() {
	prefix := b.root + "/sys/block/sda/sda"
	for _, old := range must.Get(filepath.Glob(prefix + "*")) {
		must.Do(os.RemoveAll(old))
	}
	for _, p := range b.partitions() {
		write(fmt.Sprint(prefix, p.Number, "/uevent"), []byte("PARTNAME="+p.Label))
	}
}

// bootInstaller does what HTTP boot and strongroom-install.service do.
func (b *box) bootInstaller(ctx context.Context, url string) error {
	response, err := bmc.MediaClient().Do(must.Get(http.NewRequestWithContext(ctx, http.MethodGet, url, nil)))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(&b.program); err != nil {
		return err
	}
	b.showPartitions()
	r := &install.Rack{Root: b.root, Dir: must.Get(os.MkdirTemp(b.root, "run")), SeedKeys: b.seedKeys(), Log: func(string) {},
		After: func(time.Duration) <-chan time.Time { return time.After(100 * time.Millisecond) }}
	r.Order, r.RootHash, err = install.FromCommandLine(b.program.CommandLine)
	if err != nil {
		return err
	}
	selector, err := r.Begin(ctx)
	if err != nil {
		return err
	}
	state, _, err := r.Examine(selector, nil)
	if err != nil {
		return r.Failed(ctx, err)
	}
	disk := must.Get(install.OpenDevice(b.disk()))
	defer disk.Close()
	return r.Failed(ctx, r.Run(ctx, disk, state))
}

func (b *box) seedKeys() []crypto.PublicKey {
	return must.Get(signature.ParsePublicKeys(b.program.SeedKeys))
}

// bootDisk runs the node until the power is cut.
func (b *box) bootDisk(ctx context.Context, s bmc.Start) error {
	partitions := b.partitions()
	if len(partitions) == 0 {
		return errors.New("its disk is empty")
	}
	isOurs := func(c *x509.Certificate) bool { return bytes.Equal(c.Raw, b.program.Certificate) }
	if !s.SecureBoot || !slices.ContainsFunc(s.Certificates, isOurs) {
		return errors.New("encrypted data needs Secure Boot with the image's certificate")
	}
	if last := partitions[len(partitions)-1]; last.UUID != b.seedID {
		b.prepareFirstBoot(last)
	}
	b.node.Start()
	<-ctx.Done()
	b.node.Kill()
	return nil
}

var apiAddress = regexp.MustCompile(`api_addr += "https://([\d.]+)`)

// prepareFirstBoot passes the seed in a partition to an empty container, which cannot read partitions.
func (b *box) prepareFirstBoot(p gpt.Partition) {
	content := must.Get(os.ReadFile(b.disk()))[p.Start:][:p.Size]
	files := must.Get(must.Get(volume.Open(bytes.NewReader(content))).Files())
	b.useSlots.Do(func() {
		b.image.UseSlots(b.program.SigningKey)
		b.image.Set("seed_keys", string(b.program.SeedKeys))
	})
	b.seedID = p.UUID
	b.node = b.nodes[string(apiAddress.FindSubmatch(files[seed.Config])[1])]
	b.node.Erase(dataMiB)
	b.node.InsertDisk(b.disk(), espOffset)
	b.node.InsertSeed(content)
	if b.fit != nil {
		b.fit(b.node)
	}
}
