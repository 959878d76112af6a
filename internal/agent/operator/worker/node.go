package worker

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/names"
)

// The files that identify the node and its boot. Every worker's sandbox must be able to read them.
const (
	nodeIDPath = "/var/lib/hostcheck/node-id"
	bootIDPath = "/proc/sys/kernel/random/boot_id"
)

// ThisNode identifies the node that the process runs on.
func ThisNode() (operator.Node, error) { return NodeAt("/") }

// NodeAt identifies the node whose files are below root.
func NodeAt(root string) (operator.Node, error) {
	boot, err := os.ReadFile(filepath.Join(root, bootIDPath))
	if err != nil {
		return operator.Node{}, fmt.Errorf("cannot read the boot id: %w", err)
	}
	return operator.Node{NodeID: NodeIDAt(root), BootID: strings.TrimSpace(string(boot))}, nil
}

// NodeIDAt returns the id of the node whose files are below root, or [operator.NoNodeID].
func NodeIDAt(root string) string {
	content, _ := os.ReadFile(filepath.Join(root, nodeIDPath)) // a broken disk must not end the API
	if id := strings.TrimSpace(string(content)); len(id) <= 128 && names.IsName(id) {
		return id
	}
	return operator.NoNodeID
}
