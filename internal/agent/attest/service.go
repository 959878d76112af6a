package attest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Socket is the socket of hostcheck-attest.service, which serves the agent: the agent itself has no access to the TPM.
const Socket = "/run/hostcheck/attest"

// timeout bounds a request without a deadline, and fits into the agent's time for a page. A discrete TPM takes about a second
// to create the key and sign.
const timeout = 12 * time.Second

// challengeTimeout is longer, because a discrete TPM can take minutes to derive an RSA key.
const challengeTimeout = 4 * time.Minute

// request asks for an attestation, unless Identify is set.
type request struct {
	Nonce  Hex    `json:"nonce"`
	Report []byte `json:"report"`

	Identify  bool       `json:"identify,omitempty"`
	Challenge *Challenge `json:"challenge,omitempty"`
}

// response has a document, an identity or an error.
type response struct {
	Document []byte   `json:"document,omitempty"`
	Identity Identity `json:"identity,omitzero"`
	Error    string   `json:"error,omitempty"`
	Hint     string   `json:"hint,omitempty"`
}

// Service does the work of [Serve].
type Service struct {
	Attest   func(nonce Hex, report []byte) ([]byte, error)
	Identify func(*Challenge) (Identity, error)
}

// Request requests an attestation of a report from the service at a socket, and returns the document unparsed. If the
// context has a deadline, it waits until then, because the service may have to start or to finish another request first.
func Request(ctx context.Context, socket string, nonce Hex, report []byte) ([]byte, error) {
	limit := timeout
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline)
	}
	r, err := exchange(ctx, socket, limit, request{Nonce: nonce, Report: report})
	return r.Document, err
}

// RequestIdentity has the service at a socket call [Identify].
func RequestIdentity(ctx context.Context, socket string, c *Challenge) (Identity, error) {
	r, err := exchange(ctx, socket, challengeTimeout, request{Identify: true, Challenge: c})
	return r.Identity, err
}

func exchange(ctx context.Context, socket string, limit time.Duration, q request) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return response{}, fmt.Errorf("cannot reach the attestation service: %w", err)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })
	defer stop()
	if err := json.NewEncoder(conn).Encode(q); err != nil {
		return response{}, fmt.Errorf("cannot reach the attestation service: %w", err)
	}
	var r response
	// The document is base64 within base64, each of which adds a third.
	if err := json.NewDecoder(io.LimitReader(conn, 2*MaxDocument)).Decode(&r); err != nil {
		return response{}, fmt.Errorf("cannot reach the attestation service: %w", err)
	}
	if r.Error != "" {
		return response{}, hints.With(errors.New(r.Error), r.Hint)
	}
	return r, nil
}

// Serve serves one request at a time, until the context ends or there was none for the time idle: systemd starts the service again on
// demand.
func Serve(ctx context.Context, l *net.UnixListener, idle time.Duration, s Service) error {
	stop := context.AfterFunc(ctx, func() { l.Close() })
	defer stop()
	for {
		if err := l.SetDeadline(time.Now().Add(idle)); err != nil && ctx.Err() == nil {
			return fmt.Errorf("cannot serve attestations: %w", err)
		}
		conn, err := l.Accept()
		switch {
		case ctx.Err() != nil || errors.Is(err, os.ErrDeadlineExceeded):
			return nil
		case err != nil:
			return fmt.Errorf("cannot serve attestations: %w", err)
		}
		s.serveOne(conn)
	}
}

func (s Service) serveOne(conn net.Conn) {
	defer conn.Close()
	// The deadlines keep a client that does not write or read from blocking the others.
	_ = conn.SetReadDeadline(time.Now().Add(timeout))
	r, err := s.answer(conn)
	if err != nil {
		r = response{Error: err.Error(), Hint: hints.Of(err)}
	}
	_ = conn.SetWriteDeadline(time.Now().Add(timeout))
	_ = json.NewEncoder(conn).Encode(r)
}

func (s Service) answer(client io.Reader) (response, error) {
	var q request
	if err := json.NewDecoder(io.LimitReader(client, MaxDocument)).Decode(&q); err != nil {
		return response{}, err
	}
	if q.Identify {
		identity, err := s.Identify(q.Challenge)
		return response{Identity: identity}, err
	}
	document, err := s.Attest(q.Nonce, q.Report)
	return response{Document: document}, err
}
