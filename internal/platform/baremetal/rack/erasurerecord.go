package rack

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node/install"
)

const erasureSchema = "strongroom.erasure/v1"

var erasureFormat = stored.Format[erasureRecord]{Schema: erasureSchema}

// erasureRecord says how a disk was erased, for whoever must account for it. It contains no secret.
type erasureRecord struct {
	Schema  string `json:"schema"`
	Machine string `json:"machine"`
	MAC     string `json:"mac"`
	Serial  string `json:"serial,omitempty"`  // of the machine, according to its BMC
	NodeID  string `json:"node_id,omitempty"` // if the disk is known to be that node's
	Disk    string `json:"disk"`              // the selector
	// DiskIDs are the disk's names in /dev/disk/by-id, which contain its model and its serial number.
	DiskIDs  []string         `json:"disk_ids,omitempty"`
	Image    string           `json:"root_hash"` // of the image whose installer has erased the disk
	Begun    time.Time        `json:"begun,omitzero"`
	Finished time.Time        `json:"finished,omitzero"`
	Result   *install.Erasure `json:"result,omitempty"` // Early records may lack it.

	content []byte // that was read
}

// erasuresDir lies beside the machines' records.
const erasuresDir = "erasures"

// erasurePath is the path of a record in rack.state/erasures. The suffix is a time, [unfinished], or both.
func (m *machine) erasurePath(suffix string) string {
	return filepath.Join(filepath.Dir(m.recordPath), erasuresDir, m.Name+"_"+suffix+".json")
}

// WasErased reports whether an erasure of the machine with a name is recorded as finished.
func WasErased(inv *inventory.Inventory, name string) bool {
	files, _ := os.ReadDir(filepath.Join(filepath.Dir(recordPath(inv.Path, name)), erasuresDir)) // It may not exist.
	return slices.ContainsFunc(files, func(file os.DirEntry) bool {
		suffix, isOwn := strings.CutPrefix(file.Name(), name+"_")
		_, err := time.Parse(erasureTime+".json", suffix)
		return isOwn && err == nil
	})
}

const (
	unfinished  = "unfinished"
	erasureTime = "20060102T150405.000Z"
)

// unfinishedErasure returns an empty record if there is none that can be read.
func (m *machine) unfinishedErasure() erasureRecord {
	content, _ := text.ReadFileUpTo(m.erasurePath(unfinished), 2*install.MaxMessage)
	r, err := erasureFormat.Decode(content)
	if err != nil {
		return erasureRecord{}
	}
	r.content = content
	return r
}

// interruptedErasure returns the value of [install.Assignment.Interrupted].
func (w *installWindow) interruptedErasure() string {
	if !w.Erase {
		return ""
	}
	return strings.Join(w.unfinishedErasure().DiskIDs, " ")
}

// erasureOf begins the record of a disk.
func (w *installWindow) erasureOf(f install.Finding) erasureRecord {
	r := erasureRecord{Schema: erasureSchema, Machine: w.Name, MAC: w.MAC, Serial: w.hardware.Serial,
		Disk: cmp.Or(f.Selector, w.Disk), DiskIDs: strings.Fields(f.Hardware), Image: w.rack.RootHash}
	if known, err := readRecord(w.recordPath); err == nil && f.Node && f.ID == known.Disk {
		r.NodeID = known.NodeID
	}
	return r
}

// recordErasureBegun records an erasure before the installer may begin it. An unfinished record that may be about another
// disk is kept, because that disk may still contain secrets.
func (w *installWindow) recordErasureBegun(f install.Finding) error {
	if _, err := erasureFormat.ReadFile(w.erasurePath(unfinished)); errors.Is(err, stored.ErrNewer) {
		return err
	}
	r := w.erasureOf(f)
	r.Begun = time.Now().UTC()
	earlier := w.unfinishedErasure()
	switch sameDisk := len(r.DiskIDs) > 0 && slices.Equal(r.DiskIDs, earlier.DiskIDs); {
	case sameDisk:
		r.NodeID = cmp.Or(r.NodeID, earlier.NodeID) // The disk no longer shows its node.
		r.content = earlier.content
	case earlier.Schema != "":
		path := w.erasurePath(unfinished + "_" + earlier.Begun.Format(erasureTime))
		if err := earlier.write(path); err != nil {
			return err
		}
		w.say("warning: an earlier erasure has not finished; if that was another disk, it may still contain data: see " + path)
	}
	return r.write(w.erasurePath(unfinished))
}

// recordErasureFinished completes the record. If that cannot be saved, it is shown instead, because the disk is erased.
func (w *installWindow) recordErasureFinished(m install.Message) {
	r := w.erasureOf(*cmp.Or(m.Finding, &install.Finding{}))
	begun := w.unfinishedErasure()
	continues := begun.MAC == r.MAC && begun.Image == r.Image && slices.Equal(begun.DiskIDs, r.DiskIDs)
	if continues {
		r = begun
	}
	r.Finished = time.Now().UTC()
	r.Result = m.Erasure
	w.say("its disk is erased")
	path := w.erasurePath(r.Finished.Format(erasureTime))
	if err := r.write(path); err != nil {
		w.say(fmt.Sprintf("warning: %v\n%s", hints.Render(err), r.marshal()))
		return
	}
	if continues {
		_ = os.Remove(w.erasurePath(unfinished)) // The complete record is saved.
	}
	w.say("the record of the erasure is " + path)
}

func (r erasureRecord) marshal() []byte {
	content, _ := erasureFormat.Encode(r, r.content) // It contains only text, numbers and times.
	return content
}

func (r erasureRecord) write(path string) error {
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = atomicfile.WriteFile(path, r.marshal(), 0o644, atomicfile.Durable)
	}
	if err != nil {
		return fmt.Errorf("cannot record the erasure: %w", err)
	}
	return nil
}
