package mistakes

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

// The root hashes of the model's images. The one that does not work passes the gate, and cannot use the network.
var (
	firstImage   = strings.Repeat("1", 64)
	goodImage    = strings.Repeat("2", 64)
	offlineImage = strings.Repeat("3", 64)
)

// trialTime is the deadline of a trial.
const trialTime = 2 * time.Minute

func (m *machine) slots() slot.Node { return slot.Node{Root: m.root} }

func (m *machine) installSlots() {
	m.put(slotstate.ServerPath, "1.21.1\n")
	m.put(slot.EntriesDir+"/"+slot.FirstEntry(firstImage), firstImage)
}

// load plays the boot loader. Each entry contains the root hash of its image.
func (m *machine) load() {
	entries, _ := filepath.Glob(m.path(slot.EntriesDir + "/*.efi"))
	chosen := ""
	for _, entry := range entries { // They are sorted by their numbers.
		if !strings.Contains(filepath.Base(entry), "+0") {
			chosen = entry
		}
	}
	if chosen == "" {
		return
	}
	hash, err := os.ReadFile(chosen)
	if err == nil {
		err = os.Rename(chosen, strings.Replace(chosen, "+1.efi", "+0-1.efi", 1))
	}
	if err != nil {
		m.site.t.Error(err)
	}
	m.put("/proc/cmdline", "roothash="+string(hash))
	m.offline = string(hash) == offlineImage
}

// finishTrial plays the units of the slots, and reports whether the server may start.
func (b *boot) finishTrial() bool {
	slots, log := b.slots(), slog.New(slog.DiscardHandler)
	if !slots.HasSlots() {
		return true
	}
	onTrial, cancel := context.WithTimeout(b.ctx, trialTime)
	defer cancel()
	requests := func() uint64 {
		b.site.mu.Lock()
		defer b.site.mu.Unlock()
		return b.requests
	}
	err := b.locked(func() error { return slots.Start(log, time.Now()) })
	if err == nil && !b.has(node.HeldPath) {
		err = slots.AwaitOperator(onTrial, log, requests)
	}
	if err == nil && !b.has(node.HeldPath) {
		err = b.locked(func() error { return slots.Accept(log) })
	}
	if err != nil && b.ctx.Err() == nil {
		_ = slots.GiveUp(log, hints.Render(err)) // The node reboots even if this fails.
		_ = b.Reboot(b.ctx)
	}
	return err == nil
}

// Upgrade stages the image without the operator's API. The tests of package change cover that part.
func (s *model) Upgrade(ctx context.Context, r nodeops.Runner, nodes []*nodeclient.Node, works bool) ([]nodeops.Change, error) {
	var u nodeops.Upgrade
	u.Image.RootHash = offlineImage
	if works {
		u.Image.RootHash = goodImage
	}
	s.mu.Lock()
	for _, m := range s.machines {
		state, err := m.slots().State()
		if err == nil && m.on() && state.Staged == nil && m.slots().MarkStaged(u.Image.Image) == nil {
			m.put(slot.StagedPath, u.Image.RootHash)
		}
	}
	s.mu.Unlock()
	return r.Activate(ctx, nodes, u)
}
