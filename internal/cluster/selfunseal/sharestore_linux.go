package selfunseal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// ShareStore works on what one node remembers. Several processes may use one at the same time.
type ShareStore struct {
	Root   string // "/" on a node
	Data   raftdata.Directory
	Device string // "auto" or "swtpm:path=SOCKET", as for systemd's option --tpm2-device
	Log    *slog.Logger
}

// OnNode returns the keeper of this machine.
func OnNode(product server.Product) *ShareStore {
	return &ShareStore{Root: "/", Data: raftdata.Directory{Path: product.Data}, Device: "auto", Log: slog.New(hints.NewTextHandler(os.Stderr, nil))}
}

func (k *ShareStore) path(name string) string { return filepath.Join(k.Root, name) }

var errWrongShare = hints.With(errors.New("the shares that the node had collected do not open its data, so at least one is wrong"),
	"the node has forgotten them: the holders must enrol it again")

// Remember adds a holder's share. rekey names the set that it belongs to, as in [raftdata.Keys]. That rekey may still be
// running, and the server may still be waiting for its data.
func (k *ShareStore) Remember(ctx context.Context, rekey, holder string, encoded []byte) (unsealstate.State, error) {
	var none unsealstate.State
	if err := k.checkSMBIOS(); err != nil {
		return none, err
	}
	secret, err := keyshares.Decode(encoded)
	if err != nil {
		return none, err
	}
	defer clear(secret)
	unlock, err := k.Data.LockShares()
	if err != nil {
		return none, err
	}
	defer unlock()
	data, err := k.Data.Barrier()
	if err != nil {
		return none, err
	}
	if hasOtherSeal(data) {
		return none, errors.New("the server's seal is not shamir, so it needs no shares to unseal")
	}
	m, err := k.load(ctx)
	defer m.wipe()
	if errors.Is(err, stored.ErrNewer) {
		return none, hints.With(err, "upgrade the node, or run imagebuild shares forget for it first")
	}
	if err != nil {
		k.Log.Warn("replacing shares that cannot be read", "error", err)
	}
	if len(m.pcrs) == 0 {
		m.pcrs = []string{UsualPCRs}
	}

	wrong := m.add(data, rekey, share{holder, secret})
	if err := k.save(ctx, m); err != nil {
		return none, err
	}
	return k.publish(k.state(m, data)), wrong
}

// add keeps no more shares than it takes to open the data.
func (m *memory) add(data raftdata.Barrier, rekey string, added share) error {
	m.promote(data)
	isForThisData := data.Shamir && rekey == data.Rekey
	if isForThisData && m.Proven.opens(data) {
		return nil
	}
	if rekey != m.NextRekey {
		m.Next.wipe()
		m.Next = nil
		m.NextRekey = rekey
	}
	m.Next = m.Next.with(added)
	shouldOpen := isForThisData && len(m.Next) >= data.Threshold
	opens := m.promote(data)
	if shouldOpen && !opens {
		m.Next.wipe()
		m.Next = nil
		return errWrongShare
	}
	return nil
}

func hasOtherSeal(data raftdata.Barrier) bool { return data.Digest != "" && !data.Shamir }

func (k *ShareStore) state(m *memory, data raftdata.Barrier) unsealstate.State {
	s := unsealstate.State{Required: data.Threshold}
	for _, one := range m.Next {
		s.Given = append(s.Given, one.Holder)
	}
	switch {
	case len(m.Proven) == 0 && hasOtherSeal(data):
		s.Condition = unsealstate.Unneeded
	case len(m.Proven) == 0:
		s.Condition = unsealstate.Unenrolled
	case !m.Proven.opens(data):
		s.Condition = unsealstate.Outdated
	case k.hold().Exists():
		s.Condition = unsealstate.Held
	default:
		s.Condition = unsealstate.Ready
	}
	return s
}

// review tests the shares against the data, and publishes the result. The caller wipes the memory.
func (k *ShareStore) review(ctx context.Context) (*memory, unsealstate.State) {
	unreadable := func(err error) (*memory, unsealstate.State) {
		s := unsealstate.State{Condition: unsealstate.Unreadable, Reason: hints.Render(err)}
		if ctx.Err() == nil {
			k.publish(s)
		}
		return &memory{}, s
	}
	unlock, err := k.Data.LockShares()
	if err != nil {
		return unreadable(err)
	}
	defer unlock()
	if content, err := k.Data.ReadShares(); err == nil && content == nil {
		data, _ := k.Data.Barrier() // A server may just be creating its database.
		return &memory{}, k.publish(k.state(&memory{}, data))
	}
	data, err := k.Data.Barrier()
	if err != nil {
		return unreadable(err)
	}
	m, err := k.load(ctx)
	if err != nil {
		return unreadable(err)
	}
	if err := k.migrate(ctx, m); err != nil { // The next review tries again.
		k.Log.Warn("cannot migrate the remembered shares", "error", err)
	}
	if m.promote(data) {
		if err := k.save(ctx, m); err != nil { // The file still contains both sets.
			k.Log.Warn("cannot delete the replaced shares", "error", err)
		}
	}
	return m, k.publish(k.state(m, data))
}

func (k *ShareStore) publish(s unsealstate.State) unsealstate.State {
	content, err := json.Marshal(s)
	if err == nil {
		err = atomicfile.WriteFile(k.path(unsealstate.Path), content, 0o644)
	}
	if err != nil {
		k.Log.Error("cannot publish whether the node could unseal itself", "error", err)
	}
	return s
}

// Rebind seals the shares to each of these lists of PCRs with their present values, and to no other. The caller has
// checked that the machine is in a state to be trusted. It returns nil if the node remembers nothing.
func (k *ShareStore) Rebind(ctx context.Context, first string, more ...string) error {
	unlock, err := k.Data.LockShares()
	if err != nil {
		return err
	}
	defer unlock()
	m, err := k.load(ctx)
	defer m.wipe()
	if err != nil {
		return fmt.Errorf("cannot read the remembered shares: %w", err)
	}
	if len(m.pcrs) == 0 {
		return nil
	}
	m.pcrs = append([]string{first}, more...)
	return k.save(ctx, m)
}

// DropInterim destroys the copy of the shares that an announcement has added, even if no other copy opens. It needs no TPM.
func (k *ShareStore) DropInterim() error {
	unlock, err := k.Data.LockShares()
	if err != nil {
		return err
	}
	defer unlock()
	isInterim := func(b binding) bool { return b.PCRs != UsualPCRs }
	r, _ := k.readRecord() // What cannot be read unseals nothing.
	if r == nil || !slices.ContainsFunc(r.Bindings, isInterim) {
		return nil
	}
	r.Bindings = slices.DeleteFunc(r.Bindings, isInterim)
	return k.writeRecord(r)
}
