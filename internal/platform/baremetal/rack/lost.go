package rack

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// Exchanged returns the machines that have received their secrets, and for which the inventory now names other hardware.
func (r *Rack) Exchanged() ([]string, error) {
	var exchanged []string
	for _, m := range r.Inventory.Machines {
		record, err := readRecord(recordPath(r.Inventory.Path, m.Name))
		if err != nil {
			return nil, err
		}
		if record.hasSecrets() && record.MAC != m.MAC {
			exchanged = append(exchanged, m.Name)
		}
	}
	return exchanged, nil
}

// MarkLost moves the record of a machine whose hardware is lost to the directory "lost", so that new hardware can be
// installed under its name.
func (r *Rack) MarkLost(name string) error {
	path := recordPath(r.Inventory.Path, name)
	lost := filepath.Join(filepath.Dir(path), "lost")
	if err := os.MkdirAll(lost, 0o755); err != nil {
		return err
	}
	now := time.Now().UTC().Format("20060102T150405Z")
	return os.Rename(path, filepath.Join(lost, fmt.Sprintf("%s_%s.json", name, now)))
}

// HasSecrets reports whether the machine with a name, which the inventory need not have any more, is recorded as installed.
func HasSecrets(inv *inventory.Inventory, name string) bool {
	record, err := readRecord(recordPath(inv.Path, name))
	return err == nil && record.hasSecrets()
}
