package slotwriter_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var errCut = errors.New("the power is cut")

// power counts the writes and flushes of a machine, and fails all from one of them on.
type power struct {
	slotwriter.Disk
	left    int
	sector  int
	survive func(write, sector int) bool // which sectors reach the disk without a flush
	cached  []cachedWrite
}

type cachedWrite struct {
	at      int64
	content []byte
}

func (p *power) step(string) error {
	if p.left--; p.left < 0 {
		return errCut
	}
	return nil
}

func (p *power) WriteAt(content []byte, at int64) (int, error) {
	p.cached = append(p.cached, cachedWrite{at, bytes.Clone(content)})
	return len(content), p.step("")
}

func (p *power) Sync() error {
	if err := p.step(""); err != nil {
		return err
	}
	p.flush(func(int, int) bool { return true })
	return nil
}

func (p *power) Close() error {
	p.flush(p.survive)
	return p.Disk.Close()
}

func (p *power) flush(survive func(write, sector int) bool) {
	for i, w := range p.cached {
		for at := 0; at < len(w.content); at += p.sector {
			if survive(len(p.cached)-1-i, at/p.sector) {
				must.Get(p.Disk.WriteAt(w.content[at:min(at+p.sector, len(w.content))], w.at+int64(at)))
			}
		}
	}
	p.cached = nil
}

// partition returns the content of a partition.
func partition(m *machine, number int) []byte {
	disk := must.Get(m.OpenDisk())
	defer disk.Close()
	p := must.Get(gpt.Read(disk, disk.Size())).Best().Partitions[number-1]
	content := make([]byte, p.Size)
	must.Get(disk.ReadAt(content, p.Start))
	return content
}

func upgrade(t *testing.T, m *machine, image *baked) error {
	if err := m.Stage(t.Context(), image.Parts(), slotwriter.Insist{}); err != nil {
		return err
	}
	return m.Node.Arm(image.RootHash, false)
}

func requireSoundTable(t *testing.T, m *machine) {
	t.Helper()
	disk := must.Get(m.OpenDisk())
	defer disk.Close()
	table := must.Get(gpt.Read(disk, disk.Size()))
	must.NoError(t, errors.Join(table.PrimaryErr, table.BackupErr, table.MismatchErr, table.ProtectiveErr))
	if out := m.Fdisk("v\n"); table.Primary.EntriesAt != 2*table.Sector || !strings.Contains(out, "No errors detected") {
		t.Fatalf("the entries are at byte %d, and fdisk says: %s", table.Primary.EntriesAt, out)
	}
}

// The idle slot begins with another image that is staged and armed, which is the most that a staging has to undo.
func TestNodeStartsAfterAPowerCutAtEveryStep(t *testing.T) {
	const size = 32 << 10
	first, earlier, next := slotwritertest.NewImage(t, "1", size), slotwritertest.NewImage(t, "2", size), slotwritertest.NewImage(t, "3", size)
	for _, tt := range []struct {
		name    string
		sector  int
		survive func(write, sector int) bool
	}{
		{"all writes survive", 512, func(int, int) bool { return true }},
		{"no write survives", 4096, func(int, int) bool { return false }},
		{"only the last write survives", 4096, func(write, _ int) bool { return write == 0 }},
		{"writes are torn", 512, func(_, sector int) bool { return sector%2 == 1 }},
	} {
		t.Run(fmt.Sprint(tt.name, ", sectors of ", tt.sector), func(t *testing.T) {
			t.Parallel()
			for steps := 0; ; steps++ {
				m := slotwritertest.NewMachine(t, first, tt.sector, 1)
				must.NoError(t, upgrade(t, m, earlier))
				kept := func() []byte { return bytes.Join([][]byte{partition(m, 1), partition(m, 2), partition(m, 5)}, nil) }
				before, sound := kept(), m.Writer
				p := &power{left: steps, sector: tt.sector, survive: tt.survive}
				m.Node.Before = p.step
				m.OpenDisk = func() (_ slotwriter.Disk, err error) {
					p.Disk, err = sound.OpenDisk()
					return p, err
				}
				cut := upgrade(t, m, next)
				if m.Writer = sound; cut != nil && !errors.Is(cut, errCut) {
					t.Fatal(cut)
				}
				if !bytes.Equal(before, kept()) {
					t.Fatalf("%v: the running slot or the data has changed", cut)
				}
				if out := m.Fdisk("p\n"); strings.Contains(out, "primary GPT table is corrupt") || !strings.Contains(out, "disk5") {
					t.Fatalf("%v: fdisk, whose library systemd-repart uses, says: %s", cut, out)
				}
				if m.Boot(true, first, earlier, next) != next {
					must.NoError(t, upgrade(t, m, next))
					m.Boot(true, next)
				}
				requireSoundTable(t, m)
				if cut == nil {
					t.Logf("the power was cut at %d steps", steps)
					return
				}
			}
		})
	}
}

func TestUpgradesAlternateBetweenTheSlots(t *testing.T) {
	running := slotwritertest.NewImage(t, "1", small)
	m := slotwritertest.NewMachine(t, running, 4096, 4)
	for i, root := range []int{4, 2, 4} {
		next := slotwritertest.NewImage(t, fmt.Sprint(i+2), (3-i)<<20+4096)
		must.NoError(t, m.Stage(t.Context(), next.Parts(), slotwriter.Insist{}))
		m.Boot(true, running) // a staged image does not start
		must.NoError(t, m.Node.Arm(next.RootHash, false))
		if running = m.Boot(true, next); !bytes.HasPrefix(partition(m, root), next.Root) {
			t.Fatalf("version %s is not in partition %d", next.Version, root)
		}
		requireSoundTable(t, m)
	}
}

// faulty is a disk that acknowledges the write of a root, and loses it.
type faulty struct{ slotwriter.Disk }

func (f faulty) WriteAt(content []byte, at int64) (int, error) {
	if len(content) == small {
		return small, nil
	}
	return f.Disk.WriteAt(content, at)
}

func TestImageThatDiffersFromItsStatementIsNotStaged(t *testing.T) {
	first, other := slotwritertest.NewImage(t, "1", small), slotwritertest.NewImage(t, "2", small)
	for want, spoil := range map[string]func(*machine, *baked){
		"kernel differs":         func(_ *machine, i *baked) { i.Kernel[100]++ },
		"in 1 of 64 blocks":      func(_ *machine, i *baked) { i.Root[small-1]++ },
		"hash tree differs":      func(_ *machine, i *baked) { i.Root, i.Tree = other.Root, other.Tree },
		"no dm-verity":           func(_ *machine, i *baked) { i.Tree[0]++ },
		"describes another root": func(_ *machine, i *baked) { i.Tree[74]++ },
		"in 64 of 64 blocks": func(m *machine, _ *baked) {
			open := m.OpenDisk
			m.OpenDisk = func() (slotwriter.Disk, error) { return faulty{must.Get(open())}, nil }
		},
	} {
		m, image := slotwritertest.NewMachine(t, first, 512, 1), slotwritertest.NewImage(t, "2", small)
		spoil(m, image)
		if err := m.Stage(t.Context(), image.Parts(), slotwriter.Insist{}); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if m.Node.Arm(image.RootHash, false) == nil {
			t.Errorf("%s: the image can be armed", want)
		}
		m.Boot(true, first)
	}
}

func TestStagingAgainWritesOnlyIfTheSlotIsDamaged(t *testing.T) {
	m, image := slotwritertest.NewMachine(t, slotwritertest.NewImage(t, "1", small), 512, 1), slotwritertest.NewImage(t, "2", small)
	writes := 0
	m.Progress = func(format string, _ ...any) { writes += strings.Count(format, "writing") }
	for _, tt := range []struct {
		damage func()
		want   int
	}{
		{func() {}, 1},
		{func() {}, 1},
		{func() { m.Put(slot.StagedPath, "damaged") }, 2},
		{func() {
			disk := must.Get(m.OpenDisk())
			defer disk.Close()
			must.Get(disk.WriteAt([]byte("damaged"), 4<<20))
		}, 3},
	} {
		tt.damage()
		if must.NoError(t, m.Stage(t.Context(), image.Parts(), slotwriter.Insist{})); writes != tt.want {
			t.Fatalf("the image was written %d times, want %d", writes, tt.want)
		}
	}
}
