package vm

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

const (
	recordSchema  = "strongroom.machines-state/v1"
	maxRecordSize = 1 << 20
)

// purpose is what a seed lets its node do.
type purpose string

const (
	founds   purpose = "bootstrap"
	joins    purpose = "join"
	restores purpose = "restore"
)

// record is what up knows about the machine at one address. It contains no secret.
type record struct {
	Machine
	Purpose purpose `json:"purpose,omitempty"`
	// Ticket is the fingerprint of the ticket in the seed. The seed stays attached, so the ticket ends with the node's
	// first certificate.
	Ticket string `json:"ticket,omitempty"`
	// RelocationTicket is the same for a seed that gives a machine with data another address.
	RelocationTicket string `json:"relocation_ticket,omitempty"`
	// Predecessor was given up, and may still have to be destroyed.
	Predecessor *Machine `json:"predecessor,omitempty"`
	// HandedOver means that a person was asked to destroy a predecessor which gets no successor.
	HandedOver bool `json:"handed_over,omitempty"`
}

// hasStarted reports whether the node has had a certificate, and so may have data.
func (r record) hasStarted() bool { return r.NodeID != "" }

// isVacant reports whether a machine was given up, and has no successor yet.
func (r record) isVacant() bool { return r.Predecessor != nil && r.Label == "" }

func (r record) awaitsDestruction() bool { return r.isVacant() && r.HandedOver }

func (r record) isPredecessor(n clusterdir.Node) bool {
	return r.Predecessor != nil && n.Answers() && n.Status.NodeID == r.Predecessor.NodeID
}

// records are by address, so that a machine can be renamed.
type records map[string]record

func (all records) sorted() []record {
	return slices.SortedFunc(maps.Values(all), func(a, b record) int { return strings.Compare(a.Address, b.Address) })
}

type recordDocument struct {
	Machines []record `json:"machines"`
}

var recordFormat = stored.Format[recordDocument]{Schema: recordSchema, Identity: []string{"address", "label"}}

// recordFile is a path. The lock of the directory keeps other writers out.
type recordFile string

func (f recordFile) read() (records, error) {
	content, err := text.ReadFileUpTo(string(f), maxRecordSize)
	if errors.Is(err, fs.ErrNotExist) {
		return records{}, nil
	}
	if err != nil {
		return nil, err
	}
	all, err := parseRecords(content)
	if err != nil {
		return nil, stored.IfDamaged(fmt.Errorf("read %s: %w", f, err), "restore the file from version control")
	}
	return all, nil
}

// validLabel keeps a label harmless as a file's name and in a script.
var validLabel = regexp.MustCompile(`^([a-z0-9][a-z0-9-]*)?$`)

func parseRecords(content []byte) (records, error) {
	document, err := recordFormat.Decode(content)
	if err != nil {
		return nil, err
	}
	all := records{}
	for _, r := range document.Machines {
		for _, m := range []*Machine{&r.Machine, r.Predecessor} {
			if m != nil && !validLabel.MatchString(m.Label) {
				return nil, fmt.Errorf("invalid label %q", m.Label)
			}
		}
		if _, repeated := all[r.Address]; repeated {
			return nil, fmt.Errorf("two machines have the address %q", r.Address)
		}
		all[r.Address] = r
	}
	return all, nil
}

func (f recordFile) write(all records) error {
	if err := os.MkdirAll(filepath.Dir(string(f)), 0o700); err != nil {
		return err
	}
	return recordFormat.WriteFile(string(f), recordDocument{all.sorted()}, 0o644)
}

// Recorded returns the machines in a file of records.
func Recorded(path string) ([]Machine, error) {
	all, err := recordFile(path).read()
	var list []Machine
	for _, r := range all.sorted() {
		list = append(list, r.Machine)
	}
	return list, err
}

func (p *driver) save(r record) error {
	p.known[r.Address] = r
	return p.records.write(p.known)
}
