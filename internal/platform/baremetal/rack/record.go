package rack

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/folderlock"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// stage is how far a machine has come. It is empty for a machine without a record.
type stage string

const (
	started   stage = "started"   // it was told to boot the installer
	delivered stage = "delivered" // an installer has received its secrets
	installed stage = "installed" // its disk has a node
	erasing   stage = "erasing"   // it has left its cluster or is leaving, and its disk is not empty yet
)

// record is what earlier runs know about a machine. It contains no secret.
type record struct {
	Stage     stage     `json:"stage"`
	Since     time.Time `json:"since"`
	MAC       string    `json:"mac"`
	UUID      string    `json:"uuid,omitempty"`      // that the BMC reported for the machine with this MAC address
	Installer string    `json:"installer,omitempty"` // the fingerprint of the key that has received the secrets
	NodeID    string    `json:"node_id,omitempty"`
	Disk      string    `json:"disk,omitempty"` // the [install.Finding.ID] of its disk
	// Ticket is the fingerprint of the ticket in its seed, until the node has a certificate.
	Ticket string `json:"ticket,omitempty"`
	// Confirmed says that the machine's own node or disk was seen on this hardware.
	Confirmed bool `json:"confirmed,omitempty"`
	// Booted is the mac of a machine that was told to boot the installer after the secrets were sent, until it has been
	// put back or has left its cluster.
	Booted string `json:"booted,omitempty"`
	// Leaving says that the member's removal was requested, and may not have happened.
	Leaving bool `json:"leaving,omitempty"`
}

var recordFormat = stored.Format[record]{Schema: "strongroom.rack-machine/v1"}

// proven reports whether the hardware itself has confirmed the record. Otherwise the MAC address is only what some
// inventory said when a node answered.
func (r record) proven() bool { return r.hasSecrets() && (r.Installer != "" || r.Confirmed) }

func (r record) hasNode(id string) bool { return id != "" && id == r.NodeID }

// hasLeft reports whether the machine's erasure has got past the removal of its member.
func (r record) hasLeft() bool { return r.Stage == erasing && !r.Leaving }

// hasSecrets reports whether the machine's secrets are used up.
func (r record) hasSecrets() bool { return r.Stage != "" && r.Stage != started }

// recordPath is rack.state/NAME.json for the inventory rack.hcl.
func recordPath(inventory, name string) string {
	return filepath.Join(strings.TrimSuffix(inventory, ".hcl")+".state", name+".json")
}

// formerRecord is the record of a machine that was renamed, or was taken out of the inventory without an "erase".
type formerRecord struct {
	record
	path string
}

func readFormerRecords(inv *inventory.Inventory) ([]formerRecord, error) {
	dir := filepath.Dir(recordPath(inv.Path, "any"))
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read the machines' records: %w", err)
	}
	var formers []formerRecord
	for _, file := range files {
		name, isRecord := strings.CutSuffix(file.Name(), ".json")
		inInventory := slices.ContainsFunc(inv.Machines, func(m inventory.Machine) bool { return m.Name == name })
		if !isRecord || inInventory {
			continue
		}
		path := filepath.Join(dir, file.Name())
		r, err := readRecord(path)
		if errors.Is(err, stored.ErrNewer) {
			return nil, err
		}
		if err == nil { // Any other file is none of ours.
			formers = append(formers, formerRecord{r, path})
		}
	}
	return formers, nil
}

func readRecord(path string) (r record, err error) {
	content, err := text.ReadFileUpTo(path, 4<<10)
	if errors.Is(err, fs.ErrNotExist) {
		return record{}, nil
	}
	if err == nil {
		r, err = recordFormat.Decode(content)
	}
	if err == nil && !slices.Contains([]stage{started, delivered, installed, erasing}, r.Stage) {
		err = fmt.Errorf("unknown stage %q", r.Stage)
	}
	if err != nil {
		return record{}, stored.IfDamaged(fmt.Errorf("cannot read %s: %w", path, err),
			"restore the file, or delete it; without it, an empty disk of this machine gets the secrets again")
	}
	return r, nil
}

// change applies edit to the machine's record as it is on the disk. A record without a stage is deleted.
func (m *machine) change(edit func(*record) error) error {
	inventoryDir := filepath.Dir(filepath.Dir(m.recordPath)) // rack.state may not exist yet.
	defer folderlock.Lock(inventoryDir)()
	before, err := readRecord(m.recordPath)
	if err != nil {
		return err
	}
	after := before
	if err := edit(&after); err != nil || after == before {
		return err
	}
	if after.Stage != before.Stage {
		after.Since = time.Now().UTC()
	}
	if after.Stage == "" {
		err = os.Remove(m.recordPath)
	} else if err = os.MkdirAll(filepath.Dir(m.recordPath), 0o755); err == nil {
		err = recordFormat.WriteFile(m.recordPath, after, 0o644)
	}
	if err != nil {
		return fmt.Errorf("cannot record the machine's state: %w", err)
	}
	return nil
}

// set replaces the machine's record.
func (m *machine) set(r record) error {
	return m.change(func(old *record) error {
		*old = r
		return nil
	})
}

// noteInstalled records that the disk has a node, whose id may be unknown. It does not end another run's erasure.
func (m *machine) noteInstalled(nodeID string) error {
	return m.change(func(r *record) error {
		if r.Stage == erasing {
			return nil
		}
		r.Stage, r.MAC, r.Booted = installed, m.MAC, ""
		if nodeID != "" {
			r.NodeID = nodeID
		}
		if m.runsOwnNode() {
			r.Confirmed = true
		}
		if m.lists(m.MAC) {
			r.UUID = m.hardware.UUID
		}
		return nil
	})
}

// noteDisk records the hardware on which the machine's installer has run, and its disk if that is known to be its own.
func (m *machine) noteDisk(ownID string) error {
	return m.change(func(r *record) error {
		if r.Stage != installed {
			return nil
		}
		r.UUID = m.hardware.UUID
		if ownID != "" {
			r.Disk, r.Confirmed = ownID, true
		}
		return nil
	})
}

// noteBoot records that the machine is told to boot the installer, before it is.
func (m *machine) noteBoot() error {
	return m.change(func(r *record) error {
		if r.hasSecrets() {
			r.Booted = m.MAC
		} else {
			known := record{Stage: started, Since: time.Now().UTC(), MAC: m.MAC}
			if r.MAC == m.MAC {
				known.UUID = r.UUID
			}
			*r = known
		}
		return nil
	})
}

// forgetBoot undoes noteBoot, for a machine that no longer runs the installer.
func (m *machine) forgetBoot() error {
	return m.change(func(r *record) error {
		if r.hasSecrets() {
			r.Booted = ""
		} else {
			*r = record{}
		}
		return nil
	})
}

// recordErasing records that the machine's node is decommissioned.
func (m *machine) recordErasing(leaving bool) error {
	return m.set(record{Stage: erasing, MAC: m.MAC, UUID: m.hardware.UUID, NodeID: m.nodeID(), Disk: m.record.Disk,
		Confirmed: m.record.proven() && !m.exchanged(), Leaving: leaving})
}
