// Package worker executes an operation of the operator's API. systemd starts one process for each connection to a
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

// Serve executes the one order of a connection, and closes it. A failure of the operation is part of the answer and is
// logged, but is not returned: it must not leave a failed unit behind.
func (w Worker) Serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	call := &Call{Log: w.Log, conn: conn}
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
	ctx, cancel := context.WithTimeout(ctx, op.Timeout)
	defer cancel()
	if call.changes = op.Effect != operator.Reads; !call.changes {
		go func() {
			_, _ = io.Copy(io.Discard, call.conn) // returns when the listener closes the connection
			cancel()
		}()
	}
	return handler(ctx, call)
}

func (c *Call) readOrder() error {
	_ = c.conn.SetReadDeadline(time.Now().Add(orderTimeout))
	defer c.conn.SetReadDeadline(time.Time{})
	input := bufio.NewReaderSize(c.conn, 2*operator.MaxRequest)
	line, err := input.ReadSlice('\n')
	if err != nil && (!errors.Is(err, io.EOF) || len(line) == 0) {
		return operator.Errorf(operator.Malformed, "", "cannot read the order: %w", err)
	}
	c.Upload = input
	return operator.Decode(line, &c.Order)
}

func encode(value any) (json.RawMessage, error) {
	raw, err := json.Marshal(value)
	if err != nil {
		return nil, fmt.Errorf("cannot encode the answer: %w", err)
	}
	return raw, nil
}
