package worker

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

// Call is an order that is being executed, with the means to answer it. Its methods may be called concurrently.
type Call struct {
	operator.Order
	Node operator.Node // this node
	Log  *slog.Logger  // names the operation, the client and the request
	// Upload contains what follows the request, if the operation takes that. It ends early if the client goes away.
	Upload io.Reader

	conn        net.Conn
	input       *bufio.Reader // of conn
	changes     bool
	followsPoll bool       // the process has executed another order
	next        chan error // nil unless another order may follow

	lostClient atomic.Bool

	mu    sync.Mutex
	ended bool // nothing more can be sent
}

// stallTimeout is how long a client that does not read can delay an operation that changes the node.
const stallTimeout = 5 * time.Second

// Progress tells the client what happens next. If the operation changes the node, the journal gets the sentence too.
func (c *Call) Progress(format string, args ...any) {
	sentence := fmt.Sprintf(format, args...)
	if c.changes {
		c.Log.Info(sentence)
	}
	_ = c.send(operator.Event{Progress: sentence}) // the operation does not depend on its audience
}

// EndUpload makes every read of the upload fail, also one that is waiting for a slow client.
func (c *Call) EndUpload() { _ = c.conn.SetReadDeadline(time.Now()) }

// Item sends one element of a list. It fails if the client of a change is known to have gone away.
func (c *Call) Item(item any) error {
	if c.lostClient.Load() {
		return errors.New("its connection has ended")
	}
	raw, err := encode(item)
	if err != nil {
		return err
	}
	return c.send(operator.Event{Item: raw})
}

// Write sends the next bytes of a file.
func (c *Call) Write(p []byte) (n int, err error) {
	for chunk := range slices.Chunk(p, 32<<10) {
		if err := c.send(operator.Event{Data: chunk}); err != nil {
			return n, err
		}
		n += len(chunk)
	}
	return n, nil
}

// Finish sends the result before the handler returns, for a last step that ends the connection, such as a reboot. What
// the handler returns afterwards is only logged.
func (c *Call) Finish(result any) error {
	raw, err := encode(result)
	if err != nil {
		return err
	}
	if err := c.send(operator.Event{Result: raw}); err != nil && !c.hasEnded() {
		return err
	}
	return nil
}

func (c *Call) hasEnded() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ended
}

func (c *Call) send(e operator.Event) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return net.ErrClosed
	}
	if c.changes {
		_ = c.conn.SetWriteDeadline(time.Now().Add(stallTimeout))
	}
	err := operator.WriteEvent(c.conn, e)
	_, broken := err.(net.Error)
	c.ended = broken || err == nil && e.Last()
	return err
}
