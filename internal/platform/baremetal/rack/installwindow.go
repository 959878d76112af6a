package rack

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// installWindow is the time in which a machine's installer is expected. At any other time, the server refuses it.
type installWindow struct {
	*machine
	install.Assignment
	method     redfish.Method // empty: an earlier run has started the machine
	armed      bool           // the BMC may have a one-time boot
	enrolFirst bool           // the firmware gets the certificate before this boot
	secure     bool           // Secure Boot is on
	withdrawn  bool
	finding    *install.Finding // that await has taken from found

	arrived chan struct{}        // closed at the installer's first message
	news    chan struct{}        // gets a value at each message that is not a repetition
	found   chan install.Finding // gets what the disk of a held window says about itself
	ended   chan error           // gets the installer's result
	alarm   chan error           // gets an error if a second installer calls

	mu        sync.Mutex
	installer string // the fingerprint of the only key that the server talks to
	held      bool   // the installer may neither erase nor get secrets yet
	reported  bool   // found has got its value
	waiting   bool   // the held installer will take the assignment when it is released
	stray     bool   // the BMC's machine runs the installer, and is not the machine of the inventory
	gone      bool   // the installer has restarted the machine from its disk
	disputed  bool
	erased    bool
	seen      map[string]bool // the steps and texts of its messages
}

func newWindow(m *machine, a install.Assignment) *installWindow {
	a.Disk = m.Disk
	return &installWindow{machine: m, Assignment: a, arrived: make(chan struct{}), news: make(chan struct{}, 1),
		found: make(chan install.Finding, 1), ended: make(chan error, 1), alarm: make(chan error, 1),
		seen: map[string]bool{}}
}

// heldWindow returns a window whose installer reports the disk, and gets its assignment only after [installWindow.release].
func heldWindow(m *machine, a install.Assignment) *installWindow {
	w := newWindow(m, a)
	w.held = true
	return w
}

func (w *installWindow) release() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.held = false
}

func (w *installWindow) isHeld() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.held
}

// canGoOn reports whether the held installer can carry out the assignment in this boot.
func (w *installWindow) canGoOn() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.waiting
}

// inInstaller reports whether the BMC's machine runs the installer, so that a power cut costs nothing.
func (w *installWindow) inInstaller() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.stray || w.installer != "" && !w.gone
}

// expect begins a window, and ends an earlier window of the same machine.
func (s *server) expect(w *installWindow) {
	s.dismiss(w.machine)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.windows = append(s.windows, w)
}

func (s *server) dismiss(m *machine) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.windows = slices.DeleteFunc(s.windows, func(w *installWindow) bool { return w.machine == m })
}

func (s *server) find(matches func(*installWindow) bool) *installWindow {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(s.windows, matches); i >= 0 {
		return s.windows[i]
	}
	return nil
}

// serveInstaller serves the disk image, and answers the messages of installers.
func (s *server) serveInstaller(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == s.url.Path || r.URL.Path == s.url.Path+install.PackedSuffix {
		http.StripPrefix(strings.TrimSuffix(path.Dir(s.url.Path), "/"), s.files).ServeHTTP(w, r)
		return
	}
	if r.URL.Path != path.Join(path.Dir(s.url.Path), install.RackPath) || r.Method != http.MethodPost {
		http.NotFound(w, r)
		return
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(time.Minute))
	var message install.Message
	body, err := text.ReadAll(r.Body, install.MaxMessage)
	if err != nil || json.Unmarshal(body, &message) != nil {
		http.Error(w, "this is not the message of an installer", http.StatusBadRequest)
		return
	}
	from, _ := netip.ParseAddrPort(r.RemoteAddr) // An invalid address is in no network.
	reply, err := s.answer(message, from.Addr().Unmap(), nodekey.Fingerprint(r.TLS.PeerCertificates[0]))
	if err != nil {
		reply = install.Reply{Refusal: hints.Render(err)}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(reply) // An installer that misses the reply asks again.
}

// errUnexpected does not tell a caller which of its claims was wrong.
var errUnexpected = errors.New("this machine is not expected now; the output of imagebuild rack may say why")

func (s *server) answer(m install.Message, from netip.Addr, key string) (install.Reply, error) {
	w := s.find(func(w *installWindow) bool { return slices.Contains(m.MACs, w.MAC) })
	if w == nil {
		s.say(fmt.Sprintf("an installer at %s is not expected; its MAC addresses are %.200s", from,
			strings.Join(slices.DeleteFunc(m.MACs, func(mac string) bool { return strings.Trim(mac, "0:") == "" }), ", ")))
		s.noticeStray(m)
		return install.Reply{}, errUnexpected
	}
	if err := w.recognize(m, from); err != nil {
		w.say(fmt.Sprintf("refused an installer at %s: %v", from, hints.Render(err)))
		return install.Reply{}, errUnexpected
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.installer == "":
		w.installer = key
		close(w.arrived)
		w.say(fmt.Sprintf("its installer has called from %s", from))
	case w.installer != key || w.disputed:
		w.disputed = true
		if err := w.forgetTicket(); err != nil {
			w.say(hints.Render(err))
		}
		notify(w.alarm, hints.With(fmt.Errorf("a second installer, at %s, claims to be this machine", from),
			"unless the machine has restarted, somebody imitates it; if its secrets were sent, revoke them"))
		return install.Reply{}, errUnexpected
	}
	if w.held && w.hold(m) {
		return install.Reply{}, errHeld
	}
	reply, err := w.step(m, s.installAssets)
	if err != nil {
		notify(w.ended, err)
		return reply, err
	}
	subject := string(m.Step) + " " + m.Text
	if w.seen[subject] { // An installer whose download fails starts again without end.
		return reply, nil
	}
	w.seen[subject] = true
	notify(w.news, struct{}{})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heard = time.Now()
	return reply, nil
}

// noticeStray ends the window whose BMC has started a machine without the expected MAC address.
func (s *server) noticeStray(m install.Message) {
	w := s.find(func(w *installWindow) bool { return w.hasUUID(m.UUID) && !closed(w.arrived) })
	if w == nil || m.RootHash != s.rack.RootHash {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stray = true
	notify(w.ended, hints.With(fmt.Errorf("the BMC %s has started a machine without the MAC address %s, whose disk is "+
		"unchanged", w.BMC.Address, w.MAC), "correct the BMC's address or mac in the inventory"))
}

// errHeld makes the installer ask again.
var errHeld = errors.New("the disk and the cluster are being checked first")

// hold passes on what a message says about the disk, and reports whether the installer must wait.
//
// An installer that an earlier run has released is past its examination, and is held at its next step.
func (w *installWindow) hold(m install.Message) bool {
	var f install.Finding
	switch {
	case m.Step == install.StepExamined && m.Finding != nil && m.Finding.Selector == w.Disk:
		f = *m.Finding
		w.waiting = true
	case m.Step == install.StepSeed:
		w.waiting = !w.Erase
	case m.Step == install.StepErased: // An earlier run has let it erase.
		w.waiting = true
	case m.Step == install.StepPresent && w.Erase:
		f.Node = true
		w.waiting = false
		w.gone = true
	default:
		return false
	}
	if !w.reported {
		w.reported = true
		notify(w.found, f)
	}
	return true
}

// recognize returns why a caller with the machine's MAC address is not its installer.
func (w *installWindow) recognize(m install.Message, from netip.Addr) error {
	hasSerial := func(serial string) bool {
		return slices.ContainsFunc(m.Serials, func(s string) bool { return strings.EqualFold(s, serial) })
	}
	contains := func(network string) bool { return netip.MustParsePrefix(network).Contains(from.WithZone("")) }
	const hint = "check that mac and the BMC's address are those of one machine; if the BMC is wrong, set serial"
	switch uuid, serial := w.hardware.UUID, w.hardware.Serial; {
	case m.RootHash != w.rack.RootHash:
		return errors.New("it is the installer of another image")
	case len(w.InstallFrom) > 0 && !slices.ContainsFunc(w.InstallFrom, contains):
		return hints.With(errors.New("that address is not in install_from"),
			"if it is the machine's, add its network to install_from in the machine's block, and run the command again")
	case w.Serial != "":
		if !hasSerial(w.Serial) {
			return fmt.Errorf("its serial numbers are %.200q, and not %q", m.Serials, w.Serial)
		}
	case strings.Trim(uuid, "0-") != "":
		if !sameUUID(uuid, m.UUID) {
			return hints.With(fmt.Errorf("its UUID is %.40q, but the BMC says %s", m.UUID, uuid), hint)
		}
	case serial != "" && !slices.ContainsFunc(m.Serials, w.hardware.HasSerial):
		return hints.With(fmt.Errorf("its serial numbers are %.200q, but the BMC says %q", m.Serials, serial), hint)
	}
	return nil
}

// sameUUID also accepts the other byte order of the first three fields, about which BMCs and SMBIOS may disagree.
func sameUUID(a, b string) bool {
	if len(a) != 36 {
		return strings.EqualFold(a, b)
	}
	swapped := a[6:8] + a[4:6] + a[2:4] + a[:2] + "-" + a[11:13] + a[9:11] + "-" + a[16:18] + a[14:16] + a[18:]
	return strings.EqualFold(a, b) || strings.EqualFold(swapped, b)
}

// step handles a message of the machine's installer. An error ends the window.
func (w *installWindow) step(m install.Message, assets *installAssets) (reply install.Reply, err error) {
	switch m.Step {
	case install.StepHello:
		reply.Assignment = install.Assignment{Disk: w.Disk, Examine: true, Interrupted: w.interruptedErasure()}
	case install.StepExamined:
		if w.held || m.Finding == nil || m.Finding.Selector != w.Disk {
			return reply, hints.With(errors.New("the installer of an earlier run has examined another disk"),
				"run the command again")
		}
		if w.Erase {
			err = w.recordErasureBegun(*m.Finding)
		}
		reply.Assignment = w.Assignment
	case install.StepProgress:
		w.say(m.Text)
	case install.StepErased:
		if !w.erased {
			w.recordErasureFinished(m)
		}
		w.erased = true
		if !w.Install {
			notify(w.ended, nil)
			break
		}
		err = w.change(func(r *record) error {
			if r.Stage == erasing {
				*r = record{Stage: started, MAC: w.MAC, UUID: r.UUID}
			}
			return nil
		})
	case install.StepSeed:
		err = w.change(func(r *record) error { return w.deliver(r, assets.tickets[w.Name]) })
		if err == nil {
			reply.Seed = assets.seeds[w.Name].Reveal()
			w.say("its node.hcl and its secrets were sent")
		}
	case install.StepInstalled, install.StepPresent:
		w.gone = true
		if w.Erase && !w.erased {
			return reply, hints.With(errors.New("the installer of an earlier run has finished, and has not erased the disk"),
				"run the command again")
		}
		err = w.noteInstalled("")
		if err == nil {
			err = w.noteDisk(w.ownDisk(m))
		}
		if err == nil {
			w.say(m.Text)
			notify(w.ended, nil)
		}
	case install.StepFailed:
		notify(w.ended, errors.New("the installer has stopped: "+page.PrintableLines(m.Text)))
	default:
		err = fmt.Errorf("the installer has sent the unknown message %.40q", m.Step)
	}
	return reply, err
}

// ownDisk returns the id of the disk that an installer has written, or has found with the machine's node, or "".
func (w *installWindow) ownDisk(m install.Message) string {
	if m.Finding == nil {
		return ""
	}
	if m.Step == install.StepInstalled || w.diskOwner(*m.Finding) == w.machine {
		return m.Finding.ID
	}
	return ""
}

// deliver records that the installer gets the secrets, before it does. The same installer may ask again, because the
// reply may have been lost.
func (w *installWindow) deliver(r *record, ticket string) error {
	if !w.Install || r.hasSecrets() && (r.Installer != w.installer || r.Stage != delivered) {
		return hints.With(errors.New("its disk is empty, but its secrets were sent before"),
			"if its disk was exchanged, or its installation was cut short, run "+w.rack.replaceCommand(w.Name))
	}
	r.Stage, r.MAC, r.UUID, r.Installer = delivered, w.MAC, w.hardware.UUID, w.installer
	r.Ticket = ticket
	return nil
}

// notify sends a value unless one is waiting already.
func notify[T any](to chan T, value T) {
	select {
	case to <- value:
	default:
	}
}

func closed(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
