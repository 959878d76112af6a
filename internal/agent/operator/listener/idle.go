package listener

import (
	"net"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

// workerLife is for how long a worker is used again. Its sandbox has the credentials and the read-only mounts of its start,
// so that must be recent.
const workerLife = 10 * time.Second

// workerConn is a connection to a worker, which ends with it.
type workerConn struct {
	net.Conn
	started time.Time
}

// idleWorkers keeps one worker of each name for the next poll. It is safe for concurrent use.
type idleWorkers struct {
	byName sync.Map
}

// take returns nil if the operation needs a new worker.
func (w *idleWorkers) take(op operator.Operation) *workerConn {
	if !op.IsPolled() {
		return nil
	}
	idle, _ := w.byName.LoadAndDelete(op.Worker)
	conn, _ := idle.(*workerConn)
	return conn
}

// keep follows an operation. It closes the connection, unless somebody takes it in time.
func (w *idleWorkers) keep(op operator.Operation, conn *workerConn) {
	left := workerLife - time.Since(conn.started)
	if !op.IsPolled() || left <= 0 {
		conn.Close()
		return
	}
	if _, hasOne := w.byName.LoadOrStore(op.Worker, conn); hasOne {
		conn.Close()
		return
	}
	time.AfterFunc(left, func() {
		if w.byName.CompareAndDelete(op.Worker, conn) {
			conn.Close()
		}
	})
}
