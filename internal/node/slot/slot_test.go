package slot

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// machine is a node's files, with a boot loader that follows the rules of systemd-boot.
type machine struct {
	Node
	t       *testing.T
	console bytes.Buffer
	log     *slog.Logger
	servers map[string]string // of the images, by root hash
}

func imageOf(n int) slotstate.Image {
	return slotstate.Image{Name: "vault", Version: fmt.Sprint(n), RootHash: strings.Repeat(fmt.Sprintf("%02x", n), 32)}
}

var old, next = imageOf(1), imageOf(2)

func newMachine(t *testing.T) *machine {
	m := &machine{Node: Node{Root: t.TempDir()}, t: t, servers: map[string]string{old.RootHash: "1.21.1"}}
	m.log = slog.New(hints.NewTextHandler(&m.console, nil))
	m.put(EntriesDir+"/"+FirstEntry(old.RootHash), old.RootHash)
	must.NoError(m.t, m.boot(old))
	must.NoError(m.t, m.accept())
	return m
}

func (m *machine) put(name, content string) {
	m.t.Helper()
	must.NoError(m.t, os.MkdirAll(filepath.Dir(m.path(name)), 0o755))
	must.NoError(m.t, os.WriteFile(m.path(name), []byte(content), 0o644))
}

func (m *machine) files() (names []string) {
	files, err := os.ReadDir(m.path(EntriesDir))
	must.NoError(m.t, err)
	for _, f := range files {
		names = append(names, f.Name())
	}
	return names
}

func (m *machine) state() slotstate.State {
	state, err := m.State()
	must.NoError(m.t, err)
	return state
}

// load starts the entry that the loader chooses, and returns its root hash, which is the content of the file.
func (m *machine) load() string {
	m.t.Helper()
	hash := must.Get(os.ReadFile(must.Get(Load(m.path(ESP)))))
	m.run(string(hash))
	return string(hash)
}

func (m *machine) run(hash string) {
	must.NoError(m.t, os.RemoveAll(m.path("/run")))
	must.NoError(m.t, os.MkdirAll(m.path("/run/hostcheck"), 0o755))
	m.put("/proc/cmdline", "roothash="+hash+" ro\n")
	m.put(slotstate.ServerPath, m.servers[hash]+"\n")
	m.console.Reset()
}

func (m *machine) boot(want slotstate.Image) error {
	m.t.Helper()
	if got := m.load(); got != want.RootHash {
		m.t.Fatalf("the loader has started %.12s, want %s; the entries are %q", got, want, m.files())
	}
	return m.Start(m.log, time.Unix(1e9, 0))
}

func (m *machine) arm(image slotstate.Image, server string, allowOlder bool) error {
	m.servers[image.RootHash] = server
	if err := m.Clear(); err != nil {
		return err
	}
	m.put(StagedPath, image.RootHash)
	if err := m.MarkStaged(image); err != nil {
		return err
	}
	return m.Arm(image.RootHash, allowOlder)
}

func (m *machine) upgrade(image slotstate.Image, server string) {
	m.t.Helper()
	must.NoError(m.t, m.arm(image, server, false))
	must.NoError(m.t, m.boot(image))
	must.NoError(m.t, m.accept())
}

// accept does what the unit does after the gate, while an operator keeps asking the node.
func (m *machine) accept() error {
	var requests uint64
	if err := m.AwaitOperator(m.t.Context(), m.log, func() uint64 { requests++; return requests }); err != nil {
		return err
	}
	return m.Accept(m.log)
}

func (m *machine) has(name string) bool {
	_, err := os.Stat(m.path(name))
	return err == nil
}

func TestEachUpgradeLeavesOnePermanentEntry(t *testing.T) {
	m := newMachine(t)
	for n := 12; n > 1; n-- { // older versions, and more than nine entries
		must.NoError(m.t, m.arm(imageOf(n), "1.22.0", false))
		must.NoError(m.t, m.boot(imageOf(n)))
		if !m.has(trialMark) || m.has(acceptedMark) || !errors.Is(m.Clear(), ErrOnTrial) {
			t.Fatal("the trial is not protected")
		}
		must.NoError(m.t, m.accept())
	}
	if got := m.files(); !slices.Equal(got, []string{"12-020202020202.efi"}) || !m.has(acceptedMark) {
		t.Errorf("the entries are %q", got)
	}
	if s := m.state(); s.Trial != nil || s.Staged != nil || s.NewestServer != "1.22.0" {
		t.Errorf("the state is %+v", s)
	}
}

func TestFailedTrialIsRememberedUntilItIsRepeated(t *testing.T) {
	for name, reason := range map[string]string{"gave up": "the gate failed", "hung": ""} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			must.NoError(m.t, m.arm(next, "1.22.0", false))
			if m.load(); reason != "" {
				must.NoError(m.t, m.GiveUp(m.log, reason))
			} else {
				reason = noReason
			}
			for range 2 {
				must.NoError(m.t, m.boot(old))
				must.NoError(m.t, m.accept())
				s := m.state()
				if len(s.Failed) != 1 || s.Failed[0].Image != next || s.Failed[0].Reason != reason || s.FellBack != next.RootHash ||
					s.Staged != nil || s.Trial != nil || s.NewestServer != "1.21.1" || len(m.files()) != 1 {
					t.Fatalf("the state is %+v, and the entries are %q", s, m.files())
				}
				if !strings.Contains(m.console.String(), reason) {
					t.Errorf("the console shows %s", &m.console)
				}
			}
			m.upgrade(next, "1.22.0")
			if s := m.state(); len(s.Failed) > 0 || s.FellBack != "" {
				t.Errorf("after the second trial the state is %+v", s)
			}
		})
	}
}

func TestOnlyTheLatestFailuresAreKept(t *testing.T) {
	m := newMachine(t)
	for n := range maxFailures + 2 {
		must.NoError(m.t, m.arm(imageOf(n+2), "1.21.1", false))
		m.load()
		must.NoError(m.t, m.GiveUp(m.log, strings.Repeat("ä", 3*maxReason)))
		must.NoError(m.t, m.boot(old))
	}
	last := imageOf(maxFailures + 3)
	if s := m.state(); len(s.Failed) != maxFailures || s.Failed[0].Image != imageOf(4) || len(s.Failure(last.RootHash).Reason) > maxReason {
		t.Errorf("%d failures, the first is %s", len(s.Failed), s.Failed[0].Image)
	}
	must.NoError(m.t, m.Forget(last.RootHash))
	if s := m.state(); s.FellBack != "" || s.Failure(last.RootHash) != nil {
		t.Error("the failure was not forgotten")
	}
}

func TestStagedImageStartsOnlyWhileItIsArmed(t *testing.T) {
	m := newMachine(t)
	must.NoError(m.t, m.arm(next, "1.21.1", false))
	must.NoError(m.t, m.Arm(next.RootHash, false))
	must.NoError(m.t, m.accept()) // The old server restarts.
	must.NoError(m.t, m.Disarm())
	must.NoError(m.t, m.Disarm())
	must.NoError(m.t, m.boot(old))
	if m.Arm(imageOf(3).RootHash, false) == nil || m.MarkStaged(old) == nil || m.MarkStaged(slotstate.Image{RootHash: "../x"}) == nil {
		t.Error("an image that is not staged, runs already or has no root hash is accepted")
	}
	must.NoError(m.t, m.Arm(next.RootHash, false))
	must.NoError(m.t, m.boot(next))
}

func TestOlderServerOpensTheDataOnlyIfTheOperatorInsists(t *testing.T) {
	m := newMachine(t)
	must.NoError(m.t, m.arm(next, "1.20.9", false))
	must.NoError(m.t, m.boot(next))
	if err := m.accept(); err == nil || !strings.Contains(err.Error(), "1.20.9 must not open data that 1.21.1") {
		t.Fatalf("got %v", err)
	}
	must.NoError(m.t, m.boot(old))
	must.NoError(m.t, m.arm(next, "1.20.9", true))
	must.NoError(m.t, m.boot(next))
	must.NoError(m.t, m.accept())
	must.NoError(m.t, m.boot(next))
	must.NoError(m.t, m.accept())
}

func TestOldImageThatSomebodyStartsKeepsItsServerDown(t *testing.T) {
	m := newMachine(t)
	m.upgrade(next, "1.22.0")
	m.put(EntriesDir+"/"+FirstEntry(old.RootHash), old.RootHash)
	m.run(old.RootHash)
	must.NoError(m.t, m.Start(m.log, time.Now()))
	if m.accept() == nil {
		t.Error("the older server may start")
	}
	must.NoError(m.t, m.boot(next))
}

func TestTrialEndsEvenIfTheLoaderCannotCount(t *testing.T) {
	m := newMachine(t)
	must.NoError(m.t, m.arm(next, "1.21.1", false))
	m.run(next.RootHash)
	must.NoError(m.t, m.Start(m.log, time.Now()))
	must.NoError(m.t, m.boot(old))
}

func TestDamageStopsATrialButNoPermanentImage(t *testing.T) {
	for name, damage := range map[string]func(*machine){
		"record":  func(m *machine) { m.put(slotstate.Path, "{") },
		"entries": func(m *machine) { must.NoError(m.t, os.RemoveAll(m.path(ESP))) },
	} {
		for _, trial := range []bool{false, true} {
			m := newMachine(t)
			if trial {
				must.NoError(m.t, m.arm(next, "1.21.1", false))
			}
			m.load()
			damage(m)
			started := m.Start(m.log, time.Now())
			if err := m.accept(); (err != nil) != trial {
				t.Errorf("damaged %s, on trial %t: start: %v; accept: %v", name, trial, started, err)
			}
		}
	}
}

func TestPowerCutBeforeAnyWriteLeavesANodeThatStartsItsServer(t *testing.T) {
	errCut := errors.New("power cut")
	for _, gatePasses := range []bool{true, false} {
		for at, cut := 0, "start"; cut != ""; at++ {
			m, writes := newMachine(t), 0
			cut = ""
			m.Before = func(write string) error {
				if writes++; writes <= at {
					return nil
				}
				if cut == "" {
					cut = write
				}
				return errCut
			}
			opened := false // by the newer server
			if m.arm(next, "1.22.0", false) == nil && m.boot(next) == nil {
				if gatePasses {
					opened = m.accept() == nil
				} else if m.GiveUp(m.log, "the gate failed") == nil {
					_ = m.boot(old) // The cut may come here too.
				}
			}

			m.Before = nil
			running := m.load()
			must.NoError(m.t, m.Start(m.log, time.Now()))
			must.NoError(m.t, m.accept())
			s := m.state()
			if opened && running != next.RootHash || s.NewestServer != m.servers[running] || s.Trial != nil || m.load() != running {
				t.Fatalf("cut before %q: %.12s runs with the state %+v and the entries %q", cut, running, s, m.files())
			}
			m.upgrade(imageOf(3), "1.22.0")
			if len(m.files()) != 1 {
				t.Errorf("cut before %q: after the next upgrade the entries are %q", cut, m.files())
			}
		}
	}
}

func TestReasonNamesWhatKeptTheGateClosed(t *testing.T) {
	m := newMachine(t)
	const path = "/run/hostcheck/report.json"
	require := func(want string) {
		t.Helper()
		if got := m.Reason(path); !strings.Contains(got, want) {
			t.Errorf("the reason is %q, want %q", got, want)
		}
	}
	require("the gate did not run")
	m.put(path, "{")
	require("unreadable")
	var text bytes.Buffer
	must.NoError(m.t, report.WriteJSON(&text, &report.Document{Schema: report.Schema, Stage: control.StageBoot, Verdict: check.Fail,
		Controls: []report.Control{{ID: "memory-swap-off", Severity: control.Must, Stage: control.StageBoot, Outcome: control.Fail}}}))
	m.put(path, text.String())
	require("the gate failed: memory-swap-off (fail)")
	m.put(check.ConfigureErrorPath, "line 4:\nunknown key\n")
	require("configured (line 4: unknown key), and the gate failed")
}

func TestTrialFallsBackIfItsAcceptanceIsNotRecorded(t *testing.T) {
	for name, end := range map[string]func(*machine){
		"the disk is full": func(m *machine) { _ = m.GiveUp(m.log, "the reason cannot be written either") },
		"the power fails, and then the gate": func(m *machine) {
			m.Before = nil
			if must.NoError(m.t, m.boot(next)); !m.has(trialMark) {
				m.t.Error("nothing would end this boot")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			must.NoError(m.t, m.arm(next, "1.22.0", false))
			must.NoError(m.t, m.boot(next))
			m.put(reachedMark, "")
			m.Before = func(write string) error {
				if strings.Contains(write, slotstate.Path) {
					return errors.New(name)
				}
				return nil
			}
			if m.accept() == nil {
				t.Fatal("the server may start")
			}
			end(m)
			m.Before = nil
			must.NoError(m.t, m.boot(old))
			if must.NoError(m.t, m.accept()); m.state().FellBack != next.RootHash {
				t.Errorf("the state is %+v", m.state())
			}
		})
	}
}
