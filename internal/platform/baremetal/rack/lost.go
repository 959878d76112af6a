package rack

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// Installed returns the machines that have received their secrets. Those for which the inventory now names other
// hardware are exchanged.
func (r *Rack) Installed() (same, exchanged []string, err error) {
	for _, m := range r.Inventory.Machines {
		record, err := readRecord(recordPath(r.Inventory.Path, m.Name))
		switch {
		case err != nil:
			return nil, nil, err
		case !record.hasSecrets():
		case record.MAC == m.MAC:
			same = append(same, m.Name)
		default:
			exchanged = append(exchanged, m.Name)
		}
	}
	return same, exchanged, nil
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
