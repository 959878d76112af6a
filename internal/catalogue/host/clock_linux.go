package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// ClockSocket serves the clock's state to processes whose sandbox has no adjtimex.
const ClockSocket = "/run/hostcheck/clock"

// Clock implements Host.
func (l *LiveHost) Clock() (Clock, error) { return ClockOf(l.dir) }

// ClockOf reads the state of the clock. The agent's sandbox has no adjtimex, since a seccomp filter cannot distinguish reading the
// clock's state from setting the clock; hostcheck-clock.service, which may do nothing else, reads it instead.
func ClockOf(root string) (Clock, error) {
	c, err := ReadClock()
	if !errors.Is(err, unix.EPERM) {
		return c, err
	}
	const timeout = 5 * time.Second // the service may have to be started
	conn, err := net.DialTimeout("unix", filepath.Join(root, ClockSocket), timeout)
	if err != nil {
		return Clock{}, fmt.Errorf("cannot connect to hostcheck-clock.service: %w", err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return Clock{}, fmt.Errorf("cannot connect to hostcheck-clock.service: %w", err)
	}
	return decodeClock(conn)
}

// decodeClock reads the response of hostcheck-clock.service.
func decodeClock(r io.Reader) (Clock, error) {
	var response struct {
		Clock
		Error string `json:"error"`
	}
	decoder := json.NewDecoder(io.LimitReader(r, 4096))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&response); err != nil {
		return Clock{}, fmt.Errorf("cannot read the clock's state: %w", err)
	}
	if response.Error != "" {
		return Clock{}, fmt.Errorf("cannot read the clock's state: %s", response.Error)
	}
	return response.Clock, nil
}

// ReadClock calls adjtimex without a mode, which changes nothing and needs no capability.
func ReadClock() (Clock, error) {
	var t unix.Timex
	state, err := unix.Adjtimex(&t)
	if err != nil {
		return Clock{}, fmt.Errorf("cannot read the clock's state (adjtimex): %w", err)
	}
	return Clock{
		Synchronised:               state != unix.TIME_ERROR && t.Status&unix.STA_UNSYNC == 0,
		MaxErrorMicroseconds:       t.Maxerror,
		EstimatedErrorMicroseconds: t.Esterror,
	}, nil
}

// ServeClock sends the clock's state to every client that connects, until the context ends.
func ServeClock(ctx context.Context, l net.Listener) error {
	stop := context.AfterFunc(ctx, func() { l.Close() })
	defer stop()
	for {
		conn, err := l.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("cannot serve the clock's state: %w", err)
		}
		var response any
		if response, err = ReadClock(); err != nil {
			response = map[string]string{"error": err.Error()}
		}
		_ = conn.SetDeadline(time.Now().Add(time.Second)) // a client that does not read must not block the others
		_ = json.NewEncoder(conn).Encode(response)
		conn.Close()
	}
}
