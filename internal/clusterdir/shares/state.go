// Package shares keeps the encrypted key shares of a cluster in its directory, and knows which ones their holders can open.
//
// Holders do not commit. Their commands deposit envelopes and proofs with the nodes, and an admin's up copies those into
// the directory and to new machines. A [State] decides, and a [Keeper] decrypts, sends and writes.
package shares

import (
	"cmp"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// Dir contains the envelopes and their proofs.
const Dir = clusterdir.KeysDir + "/shares"

func storeOf(dir clusterdir.Directory) keyshares.Store { return keyshares.NewStore(dir.Path(Dir)) }

// State is what the directory and the nodes' statuses say about the shares.
type State struct {
	// Required identifies the present set. It is zero if no node has said that, and the newest set is then assumed.
	Required  raftdata.Keys
	threshold int // of that set, if a node was asked for it

	run     *clusterdir.Run
	dir     clusterdir.Directory
	cluster clusterdir.Cluster
	view    clusterdir.View  // has only the nodes of this cluster that answer
	roster  keyshares.Roster // of keys/holders
	problem error

	written []keyshares.Copy // in the directory
	known   collection
}

// Read needs no private key, and sends no request. What it cannot read becomes one of the [State.Tasks].
func Read(r *clusterdir.Run, v clusterdir.View) *State { return read(r, v, nil) }

// In returns the state of another copy of the directory, with the proofs that are known here.
func (s *State) In(r *clusterdir.Run) *State {
	other := Read(r, s.view)
	for _, e := range s.known {
		if e.source == onNode && other.isWritten(e.Copy) {
			other.learn(e.Copy, onNode)
		}
	}
	other.Required = s.Required
	return other
}

// read begins with the copies that are known from elsewhere.
func read(r *clusterdir.Run, v clusterdir.View, known collection) *State {
	s := &State{run: r, dir: r.Dir, cluster: r.Provider.Cluster(), known: known}
	s.view.Nodes = v.Select(func(n clusterdir.Node) bool { return n.Answers() && s.isOwn(n.Status.Cluster) && !v.IsLeftOut(n) })
	s.roster, s.problem = keys.Roster(r.Dir)
	written, err := storeOf(r.Dir).List()
	if errors.Is(err, stored.ErrNewer) { // A damaged file counts as a missing one.
		s.problem = errors.Join(s.problem, err)
	}
	s.written = written
	for _, c := range written {
		if c.Proven.IsZero() {
			s.learn(c, inDirectory)
		} else {
			s.learn(c, provenInDirectory)
		}
	}
	s.learnProofs()
	if n := s.leadingNode(); n.Answers() {
		s.Required = n.Status.Shares.Required
	}
	return s
}

// isOwn accepts every name while the platform's file cannot be read.
func (s *State) isOwn(cluster string) bool {
	return cluster != "" && cluster == cmp.Or(s.cluster.Name, cluster)
}

func (s *State) learn(c keyshares.Copy, from source) {
	if c.IsStorable() && s.isOwn(c.Cluster) {
		s.known.add(c, from)
	}
}

// learnProofs takes what the statuses say about the known envelopes.
func (s *State) learnProofs() {
	for _, n := range s.view.Nodes {
		for _, d := range n.Status.Shares.Deposits {
			if e := s.known.find(d.ID); e != nil && e.Fingerprint == d.Fingerprint {
				s.learn(keyshares.Copy{Envelope: e.Envelope, Proof: d.Proof}, onNode)
			}
		}
	}
}

// leadingNode returns the active node, or else a standby of an old server. It returns zero if no node serves.
func (s *State) leadingNode() clusterdir.Node {
	candidates := append(s.view.Select(clusterdir.Node.IsActive), s.view.Select(clusterdir.Node.Serves)...)
	if len(candidates) == 0 {
		return clusterdir.Node{}
	}
	return candidates[0]
}

func takesDeposits(n clusterdir.Node) bool { return n.Status.Shares.TakesDeposits }

// NodesTakeDeposits is false if no node answers with a running agent.
func (s *State) NodesTakeDeposits() bool { return slices.ContainsFunc(s.view.Nodes, takesDeposits) }

func (s *State) isWritten(c keyshares.Copy) bool {
	return slices.ContainsFunc(s.written, func(w keyshares.Copy) bool { return w.Fingerprint == c.Fingerprint })
}

// unknownDeposits returns the owners of the deposits of a node that are unknown, or are known in another version.
func (s *State) unknownDeposits(n clusterdir.Node) []string {
	var owners []string
	for _, d := range n.Status.Shares.Deposits {
		e := s.known.find(d.ID)
		isKnown := e != nil && e.source == onNode
		if s.isOwn(d.Cluster) && !isKnown {
			owners = append(owners, d.Owner)
		}
	}
	return owners
}

// unknownOutstanding returns the owners of the unknown shares that wait on a node.
func (s *State) unknownOutstanding(n clusterdir.Node) []string {
	var owners []string
	for _, o := range n.Status.Shares.Outstanding {
		if o.IsShare() && s.known.find(o.ID) == nil {
			owners = append(owners, o.Owner)
		}
	}
	return owners
}

// runningRekey returns zero if there is none.
func (s *State) runningRekey() operator.CeremonyStatus {
	for _, n := range s.view.Nodes {
		if i := slices.IndexFunc(n.Status.Shares.Ceremonies, IsRekey); i >= 0 {
			return n.Status.Shares.Ceremonies[i]
		}
	}
	return operator.CeremonyStatus{}
}

func (s *State) isRekeying() bool { return IsRekey(s.runningRekey()) }

// IsRekey reports whether a ceremony makes new shares.
func IsRekey(c operator.CeremonyStatus) bool { return c.Purpose == string(keyshares.Rekey) }
