// Package worker executes the operations of the operator's API. systemd starts one process for each connection to a
// worker's socket, in a sandbox with the privileges that its operations need.
package worker

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

// Handler executes one operation. [Handle] makes one from a function with typed parameters.
//
// The context ends at the operation's timeout and when the unit is stopped. If the operation only reads, it also ends
// when the client goes away. An error reaches the client with its hints. Use [operator.Errorf] with
// [operator.Refused] or [operator.Busy] to say that nothing has changed.
type Handler func(ctx context.Context, call *Call) (result any, err error)

// Handlers are the handlers of a worker, by the name of the operation.
type Handlers map[string]Handler

// Handle decodes the parameters strictly, and calls their method Validate() error if they have one. An operation
// without parameters takes struct{}.
func Handle[P, R any](run func(ctx context.Context, call *Call, parameters P) (R, error)) Handler {
	return func(ctx context.Context, call *Call) (any, error) {
		var parameters P
		if raw := call.Request.Parameters; len(raw) > 0 {
			if err := operator.Decode(raw, &parameters); err != nil {
				return nil, err
			}
		}
		if v, ok := any(&parameters).(interface{ Validate() error }); ok {
			if err := v.Validate(); err != nil {
				invalid := operator.ErrorOf(err)
				invalid.Code = operator.Malformed
				return nil, invalid
			}
		}
		return run(ctx, call, parameters)
	}
}

// Worker serves the operations that the table assigns to its name.
type Worker struct {
	Name     string
	Handlers Handlers
	Node     func() (operator.Node, error) // on a node: [ThisNode]
	Log      *slog.Logger
}

// orderTimeout limits the wait for the order, which the listener sends as soon as it has connected.
const orderTimeout = 30 * time.Second

// Serve executes the order of a connection, and closes it. Only polled operations may follow each other. A failure of an
// operation is part of the answer and is logged, but is not returned: it must not leave a failed unit behind.
func (w Worker) Serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	input := bufio.NewReaderSize(conn, 2*operator.MaxRequest)
	for hasPolled := false; ; hasPolled = true {
		call := &Call{Log: w.Log, conn: conn, input: input, followsPoll: hasPolled}
		w.answer(ctx, call)
		if !call.isFollowed(ctx) {
			return
		}
	}
}

func (w Worker) answer(ctx context.Context, call *Call) {
	result, err := w.execute(ctx, call)
	if err == nil {
		err = call.Finish(result)
	}
	if err != nil {
		e := operator.ErrorOf(err)
		call.Log.WarnContext(ctx, "the operation did not succeed", "result", e.Code, "error", e.Message)
		_ = call.send(operator.Event{Error: e}) // the client may be gone
	} else if call.changes {
		call.Log.InfoContext(ctx, "the operation succeeded")
	}
}

func (w Worker) execute(ctx context.Context, call *Call) (any, error) {
	if err := call.readOrder(); err != nil {
		return nil, err
	}
	call.Log = w.Log.With("operation", call.Operation, "client", call.Client.Name, "request", call.Request.ID)
	var err error
	if call.Node, err = w.Node(); err != nil {
		return nil, err
	}
	op, err := call.Check(call.Node)
	if err != nil {
		return nil, err
	}
	handler := w.Handlers[op.Name]
	if handler == nil || op.Worker != w.Name {
		return nil, operator.Errorf(operator.Unknown, "", "the worker %s does not execute %s", w.Name, op.Name)
	}
	if call.followsPoll && !op.IsPolled() {
		return nil, operator.Errorf(operator.Malformed, "", "%s needs a worker of its own", op.Name)
	}
	ctx, cancel := context.WithTimeout(ctx, op.Timeout)
	defer cancel()
	call.changes = op.Effect != operator.Reads
	switch {
	case op.IsPolled():
		call.watchForNextOrder(cancel)
	case !call.changes:
		call.watchForEnd(cancel)
	case !op.Uploads():
		call.watchForEnd(func() { call.lostClient.Store(true) })
	}
	return handler(ctx, call)
}

func (c *Call) readOrder() error {
	_ = c.conn.SetReadDeadline(time.Now().Add(orderTimeout))
	defer c.conn.SetReadDeadline(time.Time{})
	line, err := c.input.ReadSlice('\n')
	if err != nil && (!errors.Is(err, io.EOF) || len(line) == 0) {
		return operator.Errorf(operator.Malformed, "", "cannot read the order: %w", err)
	}
	c.Upload = c.input
	return operator.Decode(line, &c.Order)
}

// watchForEnd calls closed when the listener closes the connection.
func (c *Call) watchForEnd(closed func()) {
	go func() {
		_, _ = io.Copy(io.Discard, c.conn)
		closed()
	}()
}

// watchForNextOrder calls closed if the listener closes the connection instead.
func (c *Call) watchForNextOrder(closed func()) {
	c.next = make(chan error, 1)
	go func() {
		_, err := c.input.Peek(1)
		if err != nil {
			closed()
		}
		c.next <- err
	}()
}

// isFollowed waits for the beginning of another order.
func (c *Call) isFollowed(ctx context.Context) bool {
	if c.next == nil {
		return false
	}
	select {
	case err := <-c.next:
		return err == nil
	case <-time.After(orderTimeout):
	case <-ctx.Done():
	}
	return false
}

func encode(value any) (json.RawMessage, error) {
	raw, err := json.Marshal(value)
	if err != nil {
		return nil, fmt.Errorf("cannot encode the answer: %w", err)
	}
	return raw, nil
}
