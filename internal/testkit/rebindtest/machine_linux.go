package rebindtest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/rebind"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/base/eventlog/eventlogtest"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// RecoveryKey opens the partitions of every machine.
const RecoveryKey = "cbdefghi-jklnrtuv-cbdefghi-jklnrtuv-cbdefghi-jklnrtuv-cbdefghi-jklnrtuv"

// Firmware says how a machine boots. The zero value is its first boot.
type Firmware struct {
	TPM, DB, Driver, Kernel, Signer string
	SecureBootOff, Additions        bool
}

func (f Firmware) certificate() []byte { return []byte("certificate " + f.Signer) }

// Image describes the kernel for an announcement.
func (f Firmware) Image() binding.Kernel {
	return binding.Kernel{Authenticode: digest.Bytes([]byte(f.Kernel)), Certificate: digest.Bytes(f.certificate())}
}

// Log returns what the firmware measures.
func (f Firmware) Log() eventlogtest.Log {
	program := func(pcr int, content string) eventlogtest.Event {
		return eventlogtest.Event{PCR: pcr, Digest: sha256.Sum256([]byte(content)), Data: []byte("its path")}
	}
	log := eventlogtest.Boot(!f.SecureBootOff, f.DB, f.certificate())
	log = append(log, program(2, f.Driver), program(4, "loader"), program(4, f.Kernel), program(11, "image"))
	if f.Additions {
		log = append(log, program(12, "an argument"))
	}
	return log
}

// Disk is what systemd's programs do with the partitions and the TPM.
type Disk interface {
	// Start resets the TPM, and measures a boot.
	Start(Firmware)
	// Format creates a partition as the first boot does.
	Format(device string)
	Opens(device string) bool
	Enroll(ctx context.Context, stdin string, arguments ...string) error
}

// Machine takes one request at a time.
type Machine struct {
	rebind.Node
	Clock       time.Time
	SharesPCRs  []string
	SharesError error

	t     testing.TB
	disk  Disk
	admin *nodeclient.Node
	api   *operatortest.Node
}

// New returns a machine after its first boot, with its files below root.
func New(t testing.TB, root string, disk Disk) *Machine {
	m := &Machine{t: t, disk: disk, Clock: time.Now()}
	m.Node = rebind.Node{
		Root: root, Server: must.Get(server.Find("vault")), Enroll: disk.Enroll, Say: t.Logf,
		Now: func() time.Time { return m.Clock },
		IsMounted: func(_, device string) bool {
			_, err := os.Stat(device)
			return err == nil
		},
		RebindShares: func(_ context.Context, first string, more ...string) error {
			m.SharesPCRs = append([]string{first}, more...)
			return m.SharesError
		},
		DropInterimShares: func() error {
			m.SharesPCRs = m.SharesPCRs[:min(1, len(m.SharesPCRs))]
			return nil
		},
	}
	m.Reinstall()
	site := operatortest.NewSite(t)
	m.api = site.Start("node-a", m.Handlers())
	m.admin = site.Client(m.api, operator.Admin)
	return m
}

// Reinstall repeats the first boot with an empty disk.
func (m *Machine) Reinstall() {
	for _, directory := range []string{m.Server.Data, m.Server.Audit, "/run/hostcheck", "/dev/disk/by-partlabel"} {
		must.Do(os.RemoveAll(m.Root + directory))
		must.Do(os.MkdirAll(m.Root+directory, 0o755))
	}
	m.disk.Start(Firmware{})
	for _, device := range m.Devices() {
		m.disk.Format(device)
	}
	m.Boot(Firmware{})
}

// Devices returns the partitions.
func (m *Machine) Devices() []string {
	return []string{m.Root + "/dev/disk/by-partlabel/strongroom-vault", m.Root + "/dev/disk/by-partlabel/strongroom-audit"}
}

// Put writes a file of the machine.
func (m *Machine) Put(name, content string) {
	must.Do(os.MkdirAll(filepath.Dir(m.Root+name), 0o755))
	must.Do(os.WriteFile(m.Root+name, []byte(content), 0o600))
}

// Boot opens the partitions if it can, and returns the status after hostcheck-rebind.service.
func (m *Machine) Boot(f Firmware) binding.Status {
	m.disk.Start(f)
	log := f.Log()
	m.Put(eventlog.Path, string(log.Bytes()))
	for _, pcr := range []int{2, 4, 7, 12} {
		m.Put(fmt.Sprint("/sys/class/tpm/tpm0/pcr-sha256/", pcr), fmt.Sprintf("%X\n", log.PCR(pcr)))
	}
	state := "\x01"
	if f.SecureBootOff {
		state = "\x00"
	}
	m.Put("/sys/firmware/efi/efivars/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c", "\x06\x00\x00\x00"+state)
	must.Do(os.RemoveAll(m.Root + "/dev/mapper"))
	for _, device := range m.Devices() {
		if m.disk.Opens(device) {
			m.Put("/dev/mapper/"+filepath.Base(device), "")
		}
	}
	_ = m.Settle(m.t.Context()) // The status contains the error.
	return m.Status()
}

// Status returns what the node has published.
func (m *Machine) Status() binding.Status { return must.Get(binding.ReadStatus(m.Root)) }

// Call sends an admin's request.
func (m *Machine) Call(operation string, parameters any) error {
	_, err := nodeclient.Call[messages.Outcome](m.t.Context(), m.admin, operation, parameters, nodeclient.Options{Expect: *m.api.Identity.Load()})
	if strings.Contains(m.api.Log(), RecoveryKey) {
		m.t.Error("the node's log contains the recovery key")
	}
	return err
}

// Announce announces a change for an hour.
func (m *Machine) Announce(c binding.Change) error {
	return m.Call(operator.Announce, messages.AnnounceParameters{Change: c, Seconds: 3600})
}

// Cancel ends an announcement.
func (m *Machine) Cancel() error {
	return m.Call(operator.Announce, messages.AnnounceParameters{Cancel: true})
}

// Unlock sends recovery keys.
func (m *Machine) Unlock(keys ...string) error {
	return m.Call(operator.Unlock, messages.UnlockParameters{Keys: keys})
}
