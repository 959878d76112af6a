// Package audittest runs the operator's API of a node whose server and outbox are models, for tests of its clients.
package audittest

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// Cluster is the name of the nodes' cluster.
const Cluster = "prod"

// Node has a server that answers one more request before each sealing, until it is stopped.
type Node struct {
	*operatortest.Node
	// Outbox is the folder of the pieces. Bucket is that of the object store, or empty.
	Outbox, Bucket string
	// BucketFails keeps pieces from being uploaded, and SealFails from being written.
	BucketFails, SealFails bool

	mu       sync.Mutex
	writer   audittrail.Writer
	pieces   []audittrail.Piece
	uploaded uint64
	fetched  uint64
	stopped  bool
	unsealed bool // the server has written an entry since the last sealing
	calls    map[string]int
}

// Start starts a node whose id and name are the same.
func Start(t testing.TB, site *operatortest.Site, name string) *Node {
	_, key, err := ed25519.GenerateKey(nil)
	must.NoError(t, err)
	n := &Node{Outbox: t.TempDir(), calls: map[string]int{}}
	n.writer = audittrail.Writer{Key: key, Cluster: Cluster, Node: name, NodeID: name,
		Recipients: []age.Recipient{must.Get(agekey.Generate()).Recipient()}}
	handlers := backupapi.AuditLog{
		Outbox:  n,
		Cluster: func() (string, error) { return Cluster, nil },
		Open:    func() (string, []snapshot.Sink, error) { return Cluster, []snapshot.Sink{n.bucket()}, nil },
	}.Handlers()
	handlers[operator.Status] = func(context.Context, *worker.Call) (any, error) { return n.Status(), nil }
	handlers[operator.Stop] = n.stop
	handlers[operator.Restart] = n.restart
	for name, handler := range maps.Clone(handlers) {
		handlers[name] = func(ctx context.Context, call *worker.Call) (any, error) {
			n.mu.Lock()
			n.calls[name]++
			n.mu.Unlock()
			return handler(ctx, call)
		}
	}
	n.Node = site.Start(name, handlers)
	return n
}

func (n *Node) bucket() snapshot.File { return snapshot.File{Directory: n.Bucket} }

// Calls counts the requests of an operation.
func (n *Node) Calls(operation string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.calls[operation]
}

// Pieces returns all pieces that the node has written.
func (n *Node) Pieces() []audittrail.Piece {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.pieces
}

// Write seals a piece with one entry of a time.
func (n *Node) Write(at time.Time) audittrail.Piece {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.write(at)
}

func (n *Node) write(at time.Time) audittrail.Piece {
	line := fmt.Sprintf("{\"time\":%q}\n", at.Format(time.RFC3339Nano))
	sealed := must.Get(n.writer.Seal(io.NewSectionReader(strings.NewReader(line), 0, int64(len(line))), at))
	return n.keep(sealed)
}

// Retire seals the final piece.
func (n *Node) Retire() audittrail.Piece {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.keep(must.Get(n.writer.SealFinal(time.Now())))
}

func (n *Node) keep(sealed audittrail.Sealed) audittrail.Piece {
	put(n.Outbox, sealed)
	if n.Bucket != "" && !n.BucketFails {
		put(n.Bucket, sealed)
		n.uploaded = sealed.Number
	}
	n.writer.Head = sealed.Piece
	n.pieces = append(n.pieces, sealed.Piece)
	return sealed.Piece
}

func put(folder string, sealed audittrail.Sealed) {
	path := Path(folder, sealed.Piece)
	must.Do(os.MkdirAll(filepath.Dir(path), 0o700))
	must.Do(os.WriteFile(path, sealed.Content, 0o600))
}

// Path returns the path of a piece in a folder of backups.
func Path(folder string, p audittrail.Piece) string {
	return filepath.Join(folder, audittrail.Folder, Cluster, p.Month(), p.Name())
}

// Damage changes one bit of a piece in a folder of backups.
func Damage(folder string, p audittrail.Piece) {
	content := must.Get(os.ReadFile(Path(folder, p)))
	content[len(content)-1] ^= 1
	must.Do(os.WriteFile(Path(folder, p), content, 0o600))
}

// Lacking returns the numbers of the node's pieces that a folder of backups does not have intact.
func (n *Node) Lacking(folder string) []uint64 {
	var numbers []uint64
	for _, p := range n.Pieces() {
		content, err := os.ReadFile(Path(folder, p))
		if err != nil || p.Check(content) != nil {
			numbers = append(numbers, p.Number)
		}
	}
	return numbers
}

// Status returns what the node answers.
func (n *Node) Status() *operator.NodeStatus {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := &operator.NodeStatus{Node: *n.Identity.Load(), Time: time.Now(), Cluster: Cluster, Audit: new(n.audit())}
	s.Image.FeatureLevel = feature.Current
	s.Server.State = operator.ServerStandby
	if n.stopped {
		s.Server.State = operator.ServerDown
	}
	return s
}

func (n *Node) audit() operator.AuditStatus {
	a := operator.AuditStatus{At: time.Now(), Sealing: true}
	if len(n.pieces) > 0 {
		a.Heads = []audittrail.Piece{n.writer.Head}
	}
	if n.unsealed {
		a.OnlyHereSince = a.At
	}
	if left := n.pieces[max(n.uploaded, n.fetched):]; len(left) > 0 {
		a.OnlyHereSince = left[0].First
	}
	if n.Bucket != "" {
		store := operator.AuditStore{Name: n.bucket().Name(), Waiting: len(n.pieces[n.uploaded:])}
		if store.Waiting > 0 {
			store.WaitingSince = n.pieces[n.uploaded].First
			store.Error = "the bucket fails"
		}
		a.Stores = []operator.AuditStore{store}
	}
	return a
}

func (n *Node) stop(context.Context, *worker.Call) (any, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.unsealed = n.unsealed || !n.stopped
	n.stopped = true
	return messages.Outcome{}, nil
}

func (n *Node) restart(context.Context, *worker.Call) (any, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.stopped = false
	return messages.Outcome{}, nil
}

// Seal implements [backupapi.Outbox].
func (n *Node) Seal(context.Context) (operator.AuditStatus, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.SealFails {
		return operator.AuditStatus{}, errors.New("the partition is read-only")
	}
	if n.unsealed || !n.stopped {
		n.write(time.Now())
	}
	n.unsealed = false
	return n.audit(), nil
}

// Flush implements [backupapi.Outbox].
func (n *Node) Flush(ctx context.Context) (operator.AuditStatus, error) { return n.Seal(ctx) }

// NoteFetched implements [backupapi.Outbox].
func (n *Node) NoteFetched(_ context.Context, through map[string]uint64) (operator.AuditStatus, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.fetched = max(n.fetched, through[n.writer.Head.Stream])
	return n.audit(), nil
}

// Sink implements [backupapi.Outbox].
func (n *Node) Sink() snapshot.Sink { return snapshot.File{Directory: n.Outbox} }
