package nodeclient

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
)

// Options are the optional parts of a call.
type Options struct {
	// Expect is the node and the boot that the user has confirmed. A destructive operation requires it.
	Expect   operator.Node
	Progress func(sentence string)       // gets printable text
	Item     func(json.RawMessage) error // gets each element of a list
	Data     io.Writer                   // gets the bytes of a file
	// Upload contains the UploadSize bytes that follow the request, if the operation takes them.
	Upload     io.Reader
	UploadSize int64
}

// ErrOutcomeUnknown is the error of an operation that changes the node, if the connection ended before its result.
var ErrOutcomeUnknown = errors.New("the outcome is unknown")

// Call requests an operation, and returns its result. parameters may be nil. An error that the node has sent is an
// [operator.Error] with printable text. Call never repeats a request.
func Call[R any](ctx context.Context, n *Node, operation string, parameters any, o Options) (result R, err error) {
	op, err := operator.Find(operation)
	if err != nil {
		return result, err
	}
	q := operator.Request{Node: o.Expect}
	if parameters != nil {
		if q.Parameters, err = json.Marshal(parameters); err != nil {
			return result, err
		}
	}
	hello, err := n.Hello(ctx)
	if err != nil {
		return result, err
	}
	if q.ID = hello.RequestID; q.Node == (operator.Node{}) && op.Effect != operator.Destroys {
		q.Node = hello.Node
	}
	raw, err := n.exchange(ctx, op, q, o)
	if _, answered := errors.AsType[*operator.Error](err); err != nil && !answered && op.Effect != operator.Reads {
		err = hints.With(fmt.Errorf("%w: %w", ErrOutcomeUnknown, err),
			"an operation that has started runs to its end; look at the node's status and logs")
	}
	if err != nil {
		return result, err
	}
	if err := json.Unmarshal(raw, &result); err != nil {
		return result, fmt.Errorf("cannot read the node's result: %w", err)
	}
	return result, nil
}

func (n *Node) exchange(ctx context.Context, op operator.Operation, q operator.Request, o Options) ([]byte, error) {
	body, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	// A node that sends empty events for ever must not hold the command.
	ctx, stop := context.WithTimeout(ctx, op.Timeout+silenceTimeout)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(silenceTimeout, func() { cancel(errors.New("the node has stopped answering")) })
	defer silence.Stop()
	content, size := io.Reader(bytes.NewReader(body)), int64(len(body))
	if o.Upload != nil {
		content, size = io.MultiReader(content, strings.NewReader("\n"), o.Upload), size+1+o.UploadSize
	}
	response, err := n.do(ctx, http.MethodPost, operator.Path(op.Name), content, size)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var result []byte
	err = operator.ReadEvents(response.Body, func(e operator.Event) (err error) {
		silence.Stop() // the user's pager may take its time
		defer silence.Reset(silenceTimeout)
		switch {
		case e.Error != nil:
			return printable(e.Error)
		case e.Result != nil:
			result = e.Result
		case e.Progress != "" && o.Progress != nil:
			o.Progress(page.Printable(e.Progress))
		case e.Item != nil && o.Item != nil:
			err = o.Item(e.Item)
		case e.Data != nil && o.Data != nil:
			_, err = o.Data.Write(e.Data)
		}
		return err
	})
	return result, err
}

func printable(e *operator.Error) *operator.Error {
	code := operator.Code(page.Printable(string(e.Code)))
	return &operator.Error{Code: code, Message: page.Printable(e.Message), Hint: page.Printable(e.Hint)}
}
