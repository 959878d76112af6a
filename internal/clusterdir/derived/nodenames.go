package derived

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

const nodeNamesFile = clusterdir.KeysDir + "/" + pki.ScopeFile

// NodeName is a name or an address in the certificate of a node.
type NodeName struct {
	Name string
	// Entry permits it, and is the name itself or the machine's network.
	Entry string
}

// extend adds the entries that the nodes need, and returns them. It removes none, because a certificate in use may need it.
func (f Facts) extend(scope *pki.Scope) (added []string) {
	for _, n := range f.NodeNames {
		isForPeople := strings.HasSuffix("."+strings.ToLower(n.Name), ".invalid")
		if scope.Contains(n.Name) || isForPeople {
			continue
		}
		if err := scope.Add(n.Entry); err == nil { // The signing reports a wrong name.
			added = append(added, n.Entry)
		}
	}
	return added
}

// OpenRoot returns the root CA as it is after [Facts.UpdateNodeNames], so that a plan needs to write nothing.
func (f Facts) OpenRoot(dir clusterdir.Directory) (*pki.Root, error) {
	root, err := pki.OpenRoot(dir.Path(clusterdir.KeysDir))
	if err != nil {
		return nil, err
	}
	f.extend(&root.Nodes)
	root.Cross = root.Cross.For(f.certifiedNames(dir))
	return root, nil
}

// MissingNodeNames returns the entries that [Facts.UpdateNodeNames] adds.
func (f Facts) MissingNodeNames(dir clusterdir.Directory) []string {
	scope, err := pki.ReadScope(dir.Path(clusterdir.KeysDir))
	if err != nil {
		return nil // Each use of the CA reports it.
	}
	return f.extend(&scope)
}

// UpdateNodeNames lets the root CA sign the names of all nodes.
func (f Facts) UpdateNodeNames(r *clusterdir.Run) error {
	added := f.MissingNodeNames(r.Dir)
	if len(added) == 0 {
		return nil
	}
	content, err := text.ReadFile(r.Dir.Path(nodeNamesFile))
	if err != nil {
		return err
	}
	content, _ = text.UTF8(content) // MissingNodeNames has decoded it.
	return write(r, nodeNamesFile, fmt.Appendf(bytes.TrimSpace(content), "\n%s\n", strings.Join(added, "\n")))
}

// RestoreNodeNames writes the file again if it was deleted, because no admin can log in without it.
func (f Facts) RestoreNodeNames(r *clusterdir.Run, isDryRun bool) error {
	path := r.Dir.Path(nodeNamesFile)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) || len(f.NodeNames) == 0 {
		return nil
	}
	const restore = "restore the file from version control"
	missing := fmt.Errorf("%s is missing", path)
	var scope pki.Scope
	f.extend(&scope)
	isComplete := len(f.Targets) > 0 && len(scope.Domains) > 0 // In a cloud, only this file names the networks.
	switch {
	case !isComplete:
		return hints.With(missing, restore)
	case isDryRun:
		return hints.With(missing, restore+", or run "+r.Dir.Command("up"))
	}
	return write(r, nodeNamesFile, scope.File())
}

func write(r *clusterdir.Run, name string, content []byte) error {
	if err := atomicfile.WriteFile(r.Dir.Path(name), content, 0o644); err != nil {
		return err
	}
	r.Say("Updated " + r.Dir.Path(name) + ".")
	return nil
}
