package slotwritertest

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Machine is a node with two slots. Its files, including those of the EFI system partition, are below Node.Root.
type Machine struct {
	slotwriter.Writer
	Disk string // the file

	t      testing.TB
	sector int
}

const mebibyte = 1 << 20

// NewMachine installs an image on a disk with a sector size, and with slots of some MiB. Data follows the slots.
func NewMachine(t testing.TB, first *Image, sector, slotMiB int) *Machine {
	m := &Machine{Disk: filepath.Join(t.TempDir(), "disk"), t: t, sector: sector}
	m.Writer = slotwriter.Writer{Node: slot.Node{Root: t.TempDir()}, Architecture: "amd64",
		Profile: control.Profile{Server: "vault", Parameters: parameters()}, Now: time.Now, Progress: func(string, ...any) {},
		OpenDisk: func() (slotwriter.Disk, error) { return slotwriter.OpenFile(m.Disk) }}
	disk, err := os.Create(m.Disk)
	must.NoError(t, err)
	defer disk.Close()
	script, at := "label: gpt\nunit: sectors\n", mebibyte
	add := func(kind, id string, size int, content []byte) {
		script += fmt.Sprintf("start=%d, size=%d, type=%s, uuid=%s\n", at/sector, size*mebibyte/sector, kind, uuid.MustParse(id))
		_, err := disk.WriteAt(content, int64(at))
		must.NoError(t, err)
		at += size * mebibyte
	}
	add(gpt.TypeRootVerity, first.RootHash[32:], slotMiB/64+1, first.Tree)
	add(gpt.TypeRoot, first.RootHash[:32], slotMiB, first.Root)
	add(gpt.TypeRootVerity, strings.Repeat("1", 32), slotMiB/64+1, nil)
	add(gpt.TypeRoot, strings.Repeat("2", 32), slotMiB, nil)
	add("L", strings.Repeat("3", 32), 1, random(4096))
	must.NoError(t, disk.Truncate(int64(at+mebibyte)))
	m.writeTable(disk, script, int64(at))
	key, err := signature.PublicPEM(Key().Public())
	must.NoError(t, err)
	m.Put(slotstate.KeysPath, string(key))
	m.Put(slotstate.ServerPath, "1.21.1\n")
	m.Put("/etc/os-release", "ID=debian\nIMAGE_ID="+first.Name+"\nIMAGE_VERSION="+first.Version+"\n")
	m.Put("/run/hostcheck/report.json", "")
	m.Put("/proc/cmdline", "roothash="+first.RootHash+"\n")
	m.Put(slot.EntriesDir+"/"+slot.FirstEntry(first.RootHash), string(first.Kernel))
	must.NoError(t, m.Node.Accept(slog.New(slog.DiscardHandler)))
	return m
}

// tables keeps both ends of the disk for each script, because fdisk flushes all file systems whenever it writes.
var tables sync.Map

// writeTable writes a partition table. The partitions end at the byte end.
func (m *Machine) writeTable(disk *os.File, script string, end int64) {
	kept, known := tables.Load(script)
	if !known {
		m.Put("/table", script)
		if out := m.Fdisk("I\n" + m.Node.Root + "/table\nw\n"); !strings.Contains(out, "successfully applied") {
			m.t.Fatal(out)
		}
		kept = make([]byte, 2*mebibyte)
	}
	access := map[bool]func([]byte, int64) (int, error){false: disk.ReadAt, true: disk.WriteAt}[known]
	for i, at := range []int64{0, end} {
		_, err := access(kept.([]byte)[i*mebibyte:][:mebibyte], at)
		must.NoError(m.t, err)
	}
	tables.Store(script, kept)
}

// Put writes a file of the node.
func (m *Machine) Put(name, content string) {
	name = filepath.Join(m.Node.Root, name)
	must.NoError(m.t, os.MkdirAll(filepath.Dir(name), 0o755))
	must.NoError(m.t, os.WriteFile(name, []byte(content), 0o644))
}

// Fdisk runs commands of fdisk on the disk, and returns its output.
func (m *Machine) Fdisk(commands string) string {
	return run(m.t, commands, "/sbin/fdisk", fmt.Sprint("--sector-size=", m.sector), m.Disk)
}

// Stage does what the operation of that name does.
func (m *Machine) Stage(ctx context.Context, image slotwriter.Parts, insist slotwriter.Insist) error {
	sizes, stream := image.Stream()
	keys, err := m.Keys()
	if err != nil {
		return err
	}
	offer, err := slotwriter.ReadOffer(stream, sizes, keys)
	if err == nil {
		err = m.Admit(offer, insist)
	}
	if err != nil || m.Staged(ctx, offer) {
		return err
	}
	return m.Write(ctx, offer, stream)
}

// Boot plays the boot loader and the initrd, and returns the image that starts. It fails the test unless the primary
// partition table is valid, and the chosen entry and its partitions contain one of the images.
func (m *Machine) Boot(gatePasses bool, images ...*Image) *Image {
	m.t.Helper()
	entries, err := filepath.Glob(m.Node.Root + slot.EntriesDir + "/*.efi")
	must.NoError(m.t, err)
	rank := func(entry string) int {
		text, _, _ := strings.Cut(filepath.Base(entry), "-")
		number, _ := strconv.Atoi(text)
		if strings.Contains(filepath.Base(entry), "+0") {
			return 0
		}
		return number
	}
	entry := slices.MaxFunc(entries, func(a, b string) int { return rank(a) - rank(b) })
	kernel, err := os.ReadFile(entry)
	must.NoError(m.t, err)
	must.NoError(m.t, os.Rename(entry, strings.Replace(entry, "+1.efi", "+0-1.efi", 1)))
	i := slices.IndexFunc(images, func(i *Image) bool { return bytes.Equal(i.Kernel, kernel) })
	if i < 0 {
		m.t.Fatalf("the loader starts %s, which is damaged", entry)
	}
	image := images[i]
	disk, err := slotwriter.OpenFile(m.Disk)
	must.NoError(m.t, err)
	defer disk.Close()
	table, err := gpt.Read(disk, disk.Size())
	must.NoError(m.t, err)
	must.NoError(m.t, table.PrimaryErr)
	for id, content := range map[string][]byte{image.RootHash[:32]: image.Root, image.RootHash[32:]: image.Tree} {
		found := slices.DeleteFunc(slices.Clone(table.Primary.Partitions), func(p gpt.Partition) bool {
			return p.UUID != uuid.MustParse(id).String()
		})
		got := make([]byte, len(content))
		if len(found) == 1 {
			_, err = disk.ReadAt(got, found[0].Start)
		}
		if err != nil || !bytes.Equal(got, content) {
			m.t.Fatalf("the loader starts %s, whose partition %s is missing or damaged", image.Image, id)
		}
	}
	marks, err := filepath.Glob(m.Node.Root + "/run/hostcheck/slot-*")
	must.NoError(m.t, err)
	for _, mark := range marks {
		must.NoError(m.t, os.Remove(mark))
	}
	m.Put("/proc/cmdline", "roothash="+image.RootHash+"\n")
	m.Put("/etc/os-release", "IMAGE_ID="+image.Name+"\nIMAGE_VERSION="+image.Version+"\n")
	log := slog.New(slog.DiscardHandler)
	must.NoError(m.t, m.Node.Start(log, time.Now()))
	if gatePasses {
		var requests uint64 // of an operator who keeps asking
		must.NoError(m.t, m.Node.AwaitOperator(m.t.Context(), log, func() uint64 { requests++; return requests }))
		must.NoError(m.t, m.Node.Accept(log))
	} else {
		must.NoError(m.t, m.Node.GiveUp(log, "the gate is closed by swap-off"))
	}
	return image
}
