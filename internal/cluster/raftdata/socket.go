package raftdata

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Socket is where hostcheck-raft.socket listens. Only root can connect.
const Socket = "/run/hostcheck/raft"

// maxMessage limits a request and an answer.
const maxMessage = 64 << 10

type answer struct {
	State State  `json:"state"`
	Error string `json:"error,omitempty"`
	Hint  string `json:"hint,omitempty"`
}

// Serve answers one request.
func Serve(conn io.ReadWriter, do func(Request) (State, error)) error {
	var q Request
	var a answer
	err := json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(&q)
	if err == nil {
		a.State, err = do(q)
	}
	if err != nil {
		a.Error, a.Hint = err.Error(), hints.Of(err)
	}
	return json.NewEncoder(conn).Encode(a)
}

// Call sends a request to the service behind a socket.
func Call(ctx context.Context, socket string, q Request) (State, error) {
	var a answer
	conn, err := (&net.Dialer{}).DialContext(ctx, "unix", socket)
	if err == nil {
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { conn.Close() })()
		err = json.NewEncoder(conn).Encode(q)
	}
	if err == nil {
		err = json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(&a)
	}
	switch {
	case err != nil:
		return State{}, fmt.Errorf("the service hostcheck-raft does not answer: %w", err)
	case a.Error != "":
		return a.State, hints.With(errors.New(a.Error), a.Hint)
	}
	return a.State, nil
}
