package configure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// NodeIDPath is the node id, and MachinePath the identifiers of the machine that the data partition was made on ([cloud.MachineID.Names]).
const (
	NodeIDPath  = "/var/lib/hostcheck/node-id"
	MachinePath = "/var/lib/hostcheck/machine"
)

// nodeIDText is a UUID, or an instance id with eight random digits.
var nodeIDText = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^([0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}|[A-Za-z0-9][A-Za-z0-9-]{2,62}-[0-9a-f]{8})\n$`)
})

// nodeIDFiles are the files with the node's identity on the data partition.
type nodeIDFiles struct {
	root   string
	random io.Reader
}

// nodeID returns the Raft node id, and creates it on the first boot.
//
// It is stored on the data partition, because it must be as old as the Raft data: Vault permanently rejects an id that was removed from the cluster,
// and an id with other data than its own would be a second member with the same history. So a damaged id is an error and is never replaced. The
// instance id alone would not do: an instance keeps it when it gets an empty disk. docs/development/code.md#design-decisions explains why.
//
// movedFrom identifies the machine that the partition may have been made on, according to node.hcl.
func (s nodeIDFiles) nodeID(machine cloud.MachineID, movedFrom string) (string, error) {
	id, err := readNodeID(s.root)
	if err == nil {
		return id, s.checkMachine(id, machine, movedFrom)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if id, err = s.create(machine); err != nil {
		return "", fmt.Errorf("cannot store the node id: %w", err)
	}
	return id, nil
}

func (s nodeIDFiles) create(machine cloud.MachineID) (string, error) {
	path := filepath.Join(s.root, NodeIDPath)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}
	id, err := newNodeID(s.random, machine)
	if err != nil {
		return "", err
	}
	// The machine and the lineage first, so that they are recorded for every id.
	if names := machine.Names(); len(names) > 0 {
		record := []byte(strings.Join(names, "\n") + "\n")
		if err := atomicfile.WriteFile(filepath.Join(s.root, MachinePath), record, 0o644, atomicfile.Durable); err != nil {
			return "", err
		}
	}
	if err := lineage.Write(filepath.Join(s.root, lineage.Directory), lineage.New(time.Now())); err != nil {
		return "", err
	}
	err = atomicfile.WriteFile(path, []byte(id+"\n"), 0o644, atomicfile.Durable, atomicfile.Exclusive)
	if errors.Is(err, fs.ErrExist) {
		return readNodeID(s.root)
	}
	return id, err
}

func readNodeID(root string) (string, error) {
	path := filepath.Join(root, NodeIDPath)
	content, err := text.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("cannot read the node id: %w", err)
	}
	if !nodeIDText().Match(content) {
		return "", hints.With(fmt.Errorf("invalid node id in %s", path),
			"if the node is a member of a cluster, retire it and start a new node; if it never joined, delete the file")
	}
	return string(content[:len(content)-1]), nil
}

// isNewNode reports whether the node lacks an id. Such a node has no data, so refusing its start costs the cluster nothing.
func isNewNode(root string) bool {
	_, err := readNodeID(root)
	return err != nil
}

// checkMachine rejects a data partition of another machine. It may be a copy, which cannot be told from a disk that was moved, and two members
// with the same id and history would destroy the cluster.
func (s nodeIDFiles) checkMachine(id string, machine cloud.MachineID, movedFrom string) error {
	path := filepath.Join(s.root, MachinePath)
	content, err := text.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // made on a machine without identifiers
	}
	if err != nil {
		return fmt.Errorf("cannot read the machine of the data partition: %w", err)
	}
	recorded := strings.Split(strings.TrimSuffix(string(content), "\n"), "\n")
	for _, name := range recorded {
		if !all.Providers().IsMachineName(name) {
			return hints.With(fmt.Errorf("invalid machine in %s", path), "start a new node with an empty data disk, and remove this one from the cluster")
		}
		if name == movedFrom {
			return nil
		}
	}
	if sameMachine(recorded, machine.Names()) {
		return nil
	}
	here := "an unidentified machine"
	if names := machine.Names(); len(names) > 0 {
		here = names[0]
	}
	return hints.With(fmt.Errorf("the data partition belongs to another machine: node %s was created on %s, and this is %s", id, recorded[0], here),
		"to replace a node, start with an empty data disk. If the disk was moved here and the other machine will never start again, "+
			"set moved_from = \""+recorded[0]+"\" in node.hcl. Never start a copy of a node's disk")
}

// sameMachine compares the most reliable kind of identifier that both have.
func sameMachine(recorded, here []string) bool {
	for _, m := range recorded {
		kind, _, _ := strings.Cut(m, " ")
		for _, h := range here {
			if strings.HasPrefix(h, kind+" ") {
				return m == h
			}
		}
	}
	return false
}

func newNodeID(random io.Reader, machine cloud.MachineID) (string, error) {
	if machine.Instance == "" {
		return newUUID(random)
	}
	var b [4]byte
	if _, err := io.ReadFull(random, b[:]); err != nil {
		return "", err
	}
	return fmt.Sprintf("%s-%x", machine.Instance, b), nil
}

// newUUID returns a random UUID (RFC 9562, version 4).
func newUUID(random io.Reader) (string, error) {
	var b [16]byte
	if _, err := io.ReadFull(random, b[:]); err != nil {
		return "", err
	}
	b[6] = b[6]&0x0f | 0x40
	b[8] = b[8]&0x3f | 0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[0:4], b[4:6], b[6:8], b[8:10], b[10:16]), nil
}

// clusterPath contains the node id and the name of the cluster for which the node was last configured. The node needs
// it on a boot that has no usable node.hcl. The file may be missing.
const clusterPath = "/var/lib/hostcheck/cluster-name"

// recordedCluster returns the cluster's name, or "". The record ends with its node id, and thus with a reset.
func recordedCluster(root string) string {
	content, _ := text.ReadFile(filepath.Join(root, clusterPath))
	recordedID, name, _ := strings.Cut(strings.TrimSpace(string(content)), " ")
	if id, err := readNodeID(root); err != nil || id != recordedID {
		return ""
	}
	return name
}

func (r *run) recordCluster(ctx context.Context) error {
	id := r.config.Identity
	if recordedCluster(r.opts.Root) == id.ClusterName {
		return nil
	}
	record := id.NodeID + " " + id.ClusterName + "\n"
	if err := atomicfile.WriteFile(filepath.Join(r.opts.Root, clusterPath), []byte(record), 0o644, atomicfile.Durable); err != nil {
		r.opts.Log.WarnContext(ctx, "cannot record the cluster's name", "error", err) // A full disk must not keep the node down.
	}
	return nil
}
