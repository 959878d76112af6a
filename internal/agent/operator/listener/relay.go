package listener

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

const (
	// heartbeat is the interval of the empty events, and of the check that the client's certificate is still valid.
	heartbeat = 10 * time.Second
	// A client that does not read is given up after one of these times. A pager may stop the logs for long. An
	// operation that changes the node must not wait: its worker gives the listener up after five seconds.
	readerStall = 10 * time.Minute
	changeStall = 3 * time.Second
	// grace is how much longer than its operation's timeout a worker may take.
	grace = 30 * time.Second
)

// relay passes an order to its worker, and the worker's events to the client, except for an error, which it returns. If
// the operation changes the node, relay waits for its end even without the client, so that the result is recorded.
func (l *Listener) relay(x *exchange, op operator.Operation, order operator.Order) error {
	if idle := l.idle.take(op); idle != nil {
		isLost, err := l.relayTo(idle, x, op, order)
		if !isLost {
			return err
		}
	}
	conn, err := net.DialTimeout("unix", l.Socket(op.Worker), requestTimeout)
	if err != nil {
		return unreachable(op, err)
	}
	_, err = l.relayTo(&workerConn{conn, time.Now()}, x, op, order)
	return err
}

func unreachable(op operator.Operation, cause error) error {
	return operator.Errorf(operator.Unavailable, "look at the logs of hostcheck-operator-"+op.Worker+".socket",
		"cannot reach the unit that executes %s: %w", op.Name, cause)
}

// relayTo closes the connection, or keeps it for the next poll. isLost means that the worker has ended without an answer.
func (l *Listener) relayTo(conn *workerConn, x *exchange, op operator.Operation, order operator.Order) (isLost bool, _ error) {
	hasAnswered := false
	defer func() {
		if hasAnswered {
			l.idle.keep(op, conn)
		} else {
			conn.Close()
		}
	}()
	_ = conn.SetDeadline(time.Now().Add(op.Timeout + grace))
	encoder := json.NewEncoder(conn)
	encoder.SetEscapeHTML(false) // escapes would make a request up to six times as large
	if err := encoder.Encode(order); err != nil {
		return true, unreachable(op, err)
	}
	events, ended := make(chan operator.Event), make(chan error, 1)
	reading, stop := context.WithCancel(context.Background())
	defer stop()
	go func() {
		ended <- operator.ReadEvents(conn, func(e operator.Event) error {
			select {
			case events <- e:
			case <-reading.Done():
			}
			return reading.Err()
		})
	}()
	control, stall := http.NewResponseController(x.ResponseWriter), changeStall
	if op.Effect == operator.Reads {
		stall = readerStall
	}
	_ = control.SetReadDeadline(time.Time{})
	if x.upload != nil {
		defer x.passUpload(conn.Conn.(*net.UnixConn))()
	}
	present, left := true, x.request.Context().Done()
	forward := func(e operator.Event) {
		if present {
			_ = control.SetWriteDeadline(time.Now().Add(stall))
			x.streaming = true
			present = x.send(e) == nil
		}
	}
	defer func() { _ = control.SetWriteDeadline(time.Now().Add(changeStall)) }() // for the caller's last event
	forward(operator.Event{})
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	for present || op.Effect != operator.Reads {
		select {
		case e := <-events:
			if e.Error != nil {
				return false, e.Error
			}
			if forward(e); e.Last() {
				hasAnswered = true
				return false, nil
			}
		case err := <-ended:
			return !errors.Is(err, os.ErrDeadlineExceeded), operator.Errorf(operator.Failed, "look at the node's status, and at the logs of hostcheck-operator-"+
				op.Worker+"@", "the unit that executes %s has ended: %w", op.Name, err)
		case <-left:
			present, left = false, nil
			if x.upload == nil {
				_ = conn.Conn.(*net.UnixConn).CloseWrite() // That tells the worker.
			}
		case <-beat.C:
			_, err := l.settings.latest().Authenticate(x.request.TLS.PeerCertificates, l.Now())
			if err != nil && op.Effect == operator.Reads {
				return false, err
			}
			forward(operator.Event{})
		}
	}
	return false, nil // the client has seen enough, as at the end of following the logs
}

// send writes an event to the client at once.
func (x *exchange) send(e operator.Event) error {
	if err := operator.WriteEvent(x, e); err != nil {
		return err
	}
	return http.NewResponseController(x.ResponseWriter).Flush()
}
