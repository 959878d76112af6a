package mistakes

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// site has the machines of a story. It begins with a whole cluster of the voters, and with the stranger if the story
// needs one. Key holders unseal each server that waits for them.
type site interface {
	// Kill cuts the power of a machine, and Start switches it on. Neither waits.
	Kill(machine int)
	Start(machine int)
	// Move gives all machines new addresses while they are off.
	Move()
	// Impair cuts one machine off from the other members, and keeps the server of another from starting after its next
	// boot. Either may be nobody. It ends the impairments of the previous call.
	Impair(cutOff, broken int)
	// AllowLogins decides whether the agents' token is valid.
	AllowLogins(allowed bool)
	// Publish puts a certificate that is valid, or has expired, where the machines read theirs.
	Publish(valid bool)
	// File returns a node.hcl that contains a mistake, or else a harmless change that needs a restart.
	File(mistake) []byte
	// Upgrade takes the nodes to an image that works, or to one that does not.
	Upgrade(ctx context.Context, r nodeops.Runner, nodes []*nodeclient.Node, works bool) ([]nodeops.Change, error)

	// Session returns an admin's session whose context knows these nodes.
	Session(nodes []nodeclient.Entry) *nodeclient.Session
	Address(machine int) string
	NodeID(machine int) string

	// The other methods look at the machines without the code that is being tested.

	// Write reports whether a machine's server has acknowledged a write, and Read whether it returns the key.
	Write(machine int, key string) bool
	Read(machine int, key string) (found bool, err error)
	// Stores reports whether the key is in a machine's Raft data, or with copies also in a copy of that data.
	Stores(machine int, key string, copies bool) bool
	Condition(machine int) cluster.Condition
	// Trusted reports whether a new client accepts the certificate of a machine's server.
	Trusted(machine int) bool
	// Starts counts how often a machine's server has started.
	Starts(machine int) int
	// Lapses describes what has gone wrong in moments that only a model can observe.
	Lapses() []string
	// Slack is how much later than a command a test may see the same state.
	Slack() time.Duration
}

// openSession writes a context, and opens it.
func openSession(t *testing.T, directory string, admin pki.Pair, clusterCA []byte, nodes []nodeclient.Entry) *nodeclient.Session {
	path := filepath.Join(directory, "contexts.yaml")
	must.NoError(t, nodeclient.Update(path, func(f *nodeclient.File) error {
		f.Current = "test"
		f.Contexts["test"] = &nodeclient.Context{
			ClusterCA: string(clusterCA), Certificate: string(admin.Certificate), Key: string(admin.Key), Nodes: nodes,
		}
		return nil
	}))
	session, err := nodeclient.Open(path, "")
	must.NoError(t, err)
	return session
}
