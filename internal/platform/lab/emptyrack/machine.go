package emptyrack

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"sync"

	"github.com/foxboron/go-uefi/efi/signature"
	"github.com/foxboron/go-uefi/efi/util"

	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// largestMedium keeps a wrong URL from filling the disk.
const largestMedium = 8 << 30

// Machine is a QEMU machine behind a BMC.
type Machine struct {
	Name       string
	MAC        net.HardwareAddr
	Address    netip.Addr // that DHCP gives it
	Disk       *qemu.Disk
	ConsoleLog string // of all its boots
	BMC        redfish.Config
	Password   string
	// NetworkFirst keeps the network before the disk when an installer reboots, unless that has changed the firmware's
	// order. Otherwise every reboot starts from the disk.
	NetworkFirst bool

	ctx    context.Context
	config qemu.Config
	lease  *network.Lease
	medium string // the file of the virtual CD
	server *bmc.Server

	mu      sync.Mutex
	cut     context.CancelFunc // cuts the power; nil before the first start
	off     chan struct{}      // closed when the power is off
	running *qemu.Machine
}

// PlugIntoTrunk gives a machine that is off a second port, and connects both to a tagged VLAN without DHCP. It returns
// the network block with which the machine gets its address there.
func (m *Machine) PlugIntoTrunk(vlan uint16) string {
	m.config.SecondPort = true
	m.config.Network.SetTrunk(m.lease, network.Trunk{VLAN: vlan})
	return fmt.Sprintf(trunkBlock, m.MAC, qemu.SecondMAC(m.lease), vlan, m.Address, network.Gateway)
}

const trunkBlock = `    network {
      ntp_servers = ["%[5]s"]
      nameservers { addresses = ["%[5]s"] }
      ethernet "first" {
        match { macaddress = "%[1]s" }
      }
      ethernet "second" {
        match { macaddress = "%[2]s" }
      }
      bond "bond0" {
        interfaces = ["first", "second"]
        mode       = "active-backup"
        primary    = "first"
      }
      vlan "bond0.%[3]d" {
        id        = %[3]d
        link      = "bond0"
        addresses = ["%[4]s/24"]
        route {
          to  = "default"
          via = "%[5]s"
        }
      }
    }
`

// VM returns QEMU's machine of the current boot, or nil while the power is off.
func (m *Machine) VM() *qemu.Machine {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.running
}

// On reports whether the machine has power. It stays on during a reboot.
func (m *Machine) On() bool { return m.VM() != nil }

// Start powers the machine on.
func (m *Machine) Start(s bmc.Start) (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.running != nil {
		return errors.New("the machine is already on")
	}
	config := m.config
	if m.NetworkFirst {
		config.Variables = config.Dir + ".fd"
	}
	if s.SecureBoot {
		if config.SecureBoot, err = secureBoot(s); err != nil {
			return err
		}
	}
	console, err := os.OpenFile(m.ConsoleLog, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	config.Live = console
	ctx, cut := context.WithCancel(m.ctx)
	if m.running, err = m.boot(ctx, config, s); err != nil {
		cut()
		console.Close()
		return err
	}
	off := make(chan struct{})
	m.cut, m.off = cut, off
	go func(running *qemu.Machine) {
		defer close(off)
		defer console.Close()
		defer cut()
		for running != nil {
			running = m.next(ctx, config, running)
			m.mu.Lock()
			m.running = running
			m.mu.Unlock()
		}
	}(m.running)
	return nil
}

// next waits for the end of a boot. QEMU exits when its guest resets, so a reboot is a new start.
func (m *Machine) next(ctx context.Context, config qemu.Config, running *qemu.Machine) *qemu.Machine {
	how, err := running.Wait(ctx)
	running.Close()
	if err == nil && how.Reason == "guest-reset" {
		config.Reboot = m.NetworkFirst
		if running, err = m.boot(ctx, config, bmc.Start{Target: bmc.Disk}); err == nil {
			return running
		}
	}
	if err != nil && ctx.Err() == nil {
		config.Log.Warn("the machine has lost power", "machine", m.Name, "error", err)
	}
	return nil
}

func (m *Machine) boot(ctx context.Context, config qemu.Config, s bmc.Start) (*qemu.Machine, error) {
	var files network.Boot
	switch s.Target {
	case bmc.Disk:
		config.Disk = m.Disk
	case bmc.CD:
		config.CD = m.medium
	case bmc.HTTP:
		// A real BMC passes the URL to the firmware. Here the DHCP server does, for this boot only.
		config.HTTPBoot, files.HTTP = true, s.URL
	}
	if config.Disk == nil {
		config.Extra = []*qemu.Disk{m.Disk} // second in the boot order
	}
	config.Network.SetBoot(m.lease, files)
	return qemu.Start(ctx, config)
}

// secureBoot returns the firmware's keys. The first certificate stands in for the vendor's platform key.
func secureBoot(s bmc.Start) (*qemu.SecureBoot, error) {
	if len(s.Certificates) == 0 {
		return nil, errors.New("no certificate is enrolled for Secure Boot")
	}
	keys, db := &qemu.SecureBoot{}, signature.NewSignatureDatabase()
	for i, c := range s.Certificates {
		if err := db.Append(signature.CERT_X509_GUID, util.EFIGUID{}, c.Raw); err != nil {
			return nil, fmt.Errorf("enrol the certificate of %s: %w", c.Subject, err)
		}
		if keys.DB = db.Bytes(); i == 0 {
			keys.PK, keys.KEK = keys.DB, keys.DB
		}
	}
	return keys, nil
}

// Stop cuts the power.
func (m *Machine) Stop() {
	m.mu.Lock()
	cut, off := m.cut, m.off
	m.mu.Unlock()
	if cut != nil {
		cut()
		<-off
	}
}

// PressButton presses the power button.
func (m *Machine) PressButton() {
	if running := m.VM(); running != nil {
		_ = running.PowerButton(m.ctx) // fails only if the machine has just stopped
	}
}

// Insert downloads the medium for the next start. A running machine keeps the medium that it was started with.
func (m *Machine) Insert(ctx context.Context, url string) error {
	if err := os.RemoveAll(m.medium); err != nil || url == "" {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := bmc.MediaClient().Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("download the medium: %s", response.Status)
	}
	file, err := os.OpenFile(m.medium, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, http.MaxBytesReader(nil, response.Body, largestMedium))
	return errors.Join(err, file.Close())
}
