package listener

import (
	"net"
	"sync"
	"time"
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

// take returns nil if no worker is idle.
func (w *idleWorkers) take(worker string) *workerConn {
	idle, _ := w.byName.LoadAndDelete(worker)
	conn, _ := idle.(*workerConn)
	return conn
}

// keep closes the connection, unless somebody takes it in time.
func (w *idleWorkers) keep(worker string, conn *workerConn) {
	left := workerLife - time.Since(conn.started)
	if left <= 0 {
		conn.Close()
		return
	}
	if _, hasOne := w.byName.LoadOrStore(worker, conn); hasOne {
		conn.Close()
		return
	}
	time.AfterFunc(left, func() {
		if w.byName.CompareAndDelete(worker, conn) {
			conn.Close()
		}
	})
}
