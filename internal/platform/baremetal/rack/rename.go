package rack

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// Installation is a machine whose disk has a node.
type Installation struct {
	Name   string // of its record, which the inventory may no longer contain
	NodeID string
}

// Installed returns the recorded installations by their MAC addresses. It leaves out a damaged record, which a plan reports.
func Installed(inv *inventory.Inventory) (map[string]Installation, error) {
	formers, err := readFormerRecords(inv)
	if err != nil {
		return nil, err
	}
	all := map[string]Installation{}
	add := func(name string, r record) {
		if r.Stage == installed {
			all[r.MAC] = Installation{Name: name, NodeID: r.NodeID}
		}
	}
	for _, former := range formers {
		add(strings.TrimSuffix(filepath.Base(former.path), ".json"), former.record)
	}
	for _, m := range inv.Machines {
		r, _ := readRecord(recordPath(inv.Path, m.Name))
		add(m.Name, r)
	}
	return all, nil
}

// Rename gives a machine's record another name.
func Rename(inv *inventory.Inventory, from, to string) error {
	return os.Rename(recordPath(inv.Path, from), recordPath(inv.Path, to))
}

// RecordNodeID notes the id of an installed machine's node, which has joined anew.
func RecordNodeID(inv *inventory.Inventory, name, id string) error {
	m := &machine{recordPath: recordPath(inv.Path, name)}
	return m.change(func(r *record) error {
		if r.Stage == installed {
			r.NodeID = id
		}
		return nil
	})
}
