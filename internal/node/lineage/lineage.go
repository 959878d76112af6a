// Package lineage tells a cluster from the clusters that were restored from its backups, which share its name and its id.
//
// A lineage belongs to the members, and not to their data. Each new node draws one, and a standby takes that of the active
// node. So a cluster keeps its lineage through replacements, recoveries and roll-backs, and a restore on new nodes begins
// another, whichever program has done it.
package lineage

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

// ID names a lineage. It begins with the time at which it was drawn, so an older one sorts first.
type ID string

const (
	// Unnamed is the lineage of a cluster that a release before 0.6.0 has started.
	Unnamed ID = ""
	// Pending stands for the lineage of a restore that has no node yet. No backup has it.
	Pending ID = "pending"
	// unreadable keeps a node with a damaged file from passing for [Unnamed], which may be another cluster's lineage.
	unreadable ID = "00000000T000000Z-00000000"
)

const (
	// Pattern matches each lineage that a node can draw.
	Pattern = `[0-9]{8}T[0-9]{6}Z-[0-9a-f]{8}`
	// Endpoint is where an agent tells the other members its lineage.
	Endpoint = "/lineage"
	// Directory contains a node's lineage, beside its id.
	Directory = "/var/lib/hostcheck"

	fileName = "lineage"
	timeForm = "20060102T150405Z"
	maxSize  = 64
)

// New draws a lineage.
func New(now time.Time) ID {
	var random [4]byte
	_, _ = rand.Read(random[:]) // It never fails.
	return ID(fmt.Sprintf("%s-%x", now.UTC().Format(timeForm), random))
}

// Began returns when a lineage was drawn.
func (id ID) Began() (_ time.Time, isKnown bool) {
	stamp, _, _ := strings.Cut(string(id), "-")
	drawn, err := time.Parse(timeForm, stamp)
	return drawn, err == nil
}

var form = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(` + Pattern + `)?$`) })

// Parse reads a lineage from a line.
func Parse(line []byte) (ID, error) {
	name := strings.TrimSuffix(string(line), "\n")
	if !form().MatchString(name) {
		return unreadable, fmt.Errorf("%.40q is not a lineage", name)
	}
	return ID(name), nil
}

// Read returns the lineage of the node with a state directory.
func Read(directory string) ID {
	line, err := text.ReadFileUpTo(filepath.Join(directory, fileName), maxSize)
	if errors.Is(err, fs.ErrNotExist) {
		return Unnamed
	}
	if err != nil {
		return unreadable
	}
	id, _ := Parse(line) // A damaged file must not prevent a backup.
	return id
}

// Write sets the lineage of the node with a state directory.
func Write(directory string, id ID) error {
	return atomicfile.WriteFile(filepath.Join(directory, fileName), []byte(id+"\n"), 0o644, atomicfile.Durable)
}
