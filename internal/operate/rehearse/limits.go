package rehearse

import (
	"fmt"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/restore"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// Node describes the node on which the archive would be restored.
type Node struct {
	Parameters map[string]string // of its image; nil: the catalogue's defaults
	Room       int64             // size of its data partition; 0: unknown
	Audit      auditdevice.Table // that its server declares; nil: unknown, or the server is Vault
}

// limits are what a node imposes on a restore.
type limits struct {
	listener string // settings of the server's listener
	room     int64  // 0: unknown
}

// limits derives the limits from the parameters, as hostcheck configure does on the node.
func (n Node) limits() (limits, error) {
	if n.Parameters == nil {
		catalogue, err := hardening.Load()
		if err != nil {
			return limits{}, fmt.Errorf("load the catalogue: %w", err)
		}
		n.Parameters = map[string]string{}
		for _, p := range catalogue.Parameters {
			n.Parameters[p.Name] = p.Default
		}
	}
	timeout := n.Parameters[node.UploadTimeoutParameter]
	if timeout == "" { // Every image since [feature.Oldest] has the parameter.
		return limits{}, feature.Level(0).Check("the image")
	}
	l := limits{room: n.Room}
	for name, value := range node.ListenerLimits(timeout) {
		l.listener += fmt.Sprintf("%s = %q\n", name, value)
	}
	return l, nil
}

// allow returns an error if a restore that has succeeded on this machine would not have fitted on a node.
func (l limits) allow(r restore.Result) error {
	if l.room > 0 && r.Room > l.room {
		return hints.With(fmt.Errorf("a node cannot restore the backup: that needs up to %s, and its data partition has %s",
			restore.Size(r.Room), restore.Size(l.room)), "give the nodes a larger disk")
	}
	return nil
}
