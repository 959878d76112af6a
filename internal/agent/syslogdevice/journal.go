package syslogdevice

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
)

// maxQueued bounds the bytes that wait for journald.
const maxQueued = 16 << 20

// Journal passes datagrams on to journald. It queues them, so that a slow journald does not hold the server up.
type Journal struct {
	socket string
	log    *slog.Logger
	wake   chan struct{}
	conn   net.Conn

	mu      sync.Mutex
	queue   [][]byte
	queued  int // bytes, including those that are being sent
	dropped int
}

// NewJournal takes the path of journald's socket for syslog.
func NewJournal(socket string, log *slog.Logger) *Journal {
	return &Journal{socket: socket, log: log, wake: make(chan struct{}, 1)}
}

// Send queues a copy of a datagram. If the queue is full, it drops the datagram, which Run reports.
func (j *Journal) Send(datagram []byte) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.queued+len(datagram) > maxQueued {
		j.dropped++
		return
	}
	j.queue = append(j.queue, bytes.Clone(datagram))
	j.queued += len(datagram)
	select {
	case j.wake <- struct{}{}:
	default:
	}
}

// Run sends the queue until the context ends. Then it sends the rest, unless journald fails.
func (j *Journal) Run(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-j.wake:
		case <-ctx.Done():
		}
		j.flush(ctx)
	}
	j.flush(ctx)
}

func (j *Journal) flush(ctx context.Context) {
	j.mu.Lock()
	batch := j.queue
	dropped := j.dropped
	j.queue = nil
	j.dropped = 0
	j.mu.Unlock()
	if dropped > 0 {
		j.log.Error("the journal lacks audit entries, because journald did not keep up", "entries", dropped)
	}
	for i, datagram := range batch {
		err := j.deliver(ctx, datagram)
		if isTooLarge(err) {
			j.log.Error("the journal lacks an audit entry, because it is larger than a datagram", "bytes", len(datagram))
		} else if err != nil {
			j.log.Error("the journal lacks audit entries", "entries", len(batch)-i, "error", err)
			return
		}
		j.mu.Lock()
		j.queued -= len(datagram)
		j.mu.Unlock()
	}
}

// deliver tries until the context ends.
func (j *Journal) deliver(ctx context.Context, datagram []byte) error {
	for attempt := 1; ; attempt++ {
		err := j.write(datagram)
		if err == nil || isTooLarge(err) || ctx.Err() != nil {
			return err
		}
		if attempt == 2 {
			j.log.Warn("audit entries wait for journald", "error", err)
		}
		_ = wait.Sleep(ctx, time.Second) // A last attempt follows the end of the context.
	}
}

// isTooLarge reports whether no further attempt can succeed. An entry that came in fragments can have any size.
func isTooLarge(err error) bool { return errors.Is(err, syscall.EMSGSIZE) }

func (j *Journal) write(datagram []byte) error {
	if j.conn == nil {
		conn, err := net.Dial("unixgram", j.socket)
		if err != nil {
			return err
		}
		j.conn = conn
	}
	_ = j.conn.SetWriteDeadline(time.Now().Add(5 * time.Second)) // It fails only if the write does.
	_, err := j.conn.Write(datagram)
	if err != nil {
		j.conn.Close()
		j.conn = nil
	}
	return err
}
