package redfish

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"time"
)

// busy reports whether the BMC has turned a request away unread, so that any request can be sent again.
func busy(err error) bool {
	return errors.Is(err, ErrUnreachable) && !noFreeSession(err) &&
		refused(err, http.StatusServiceUnavailable, http.StatusTooManyRequests)
}

func noFreeSession(err error) bool {
	return mentions(err, "sessionlimit", "createlimitreached", "maximum number of user sessions")
}

// passing reports whether an error may end by itself. Unlike with [busy], the request may have taken effect.
func passing(err error) bool {
	lasting := errors.Is(err, ErrLicence) || errors.Is(err, ErrLogin) || incomplete(err) ||
		mentions(err, "alreadyexists", "unknownformat", "doesnotsupportprotocol")
	if lasting || busy(err) { // A busy BMC has been waited for already.
		return false
	}
	unsettled := mentions(err, "invalidoperationforsystemstate", "duringsystempost", "sys518", "notready", "not ready",
		"resourceinuse", "resourceinstandby", "temporarilyunavailable", "busy", "in progress", "again later")
	return unsettled || dropped(err) || refused(err, http.StatusConflict, http.StatusInternalServerError,
		http.StatusBadGateway, http.StatusGatewayTimeout, http.StatusRequestTimeout, http.StatusLocked)
}

// busyOrPassing is for requests that may take effect twice.
func busyOrPassing(err error) bool { return busy(err) || passing(err) }

// dropped reports whether the BMC has accepted the connection, and has closed it without a complete answer.
func dropped(err error) bool {
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		return failed.Op == "read" || failed.Op == "write"
	}
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// repeat calls try until its error is not of the kind, or the limit has passed.
func repeat(ctx context.Context, limit time.Duration, kind func(error) bool, try func() error) (err error) {
	for range backoff(limit).Attempts(ctx) {
		err = try()
		if !kind(err) {
			return err
		}
	}
	return cmp.Or(context.Cause(ctx), err)
}

// ErrLate is the error for a change that was not sent, or not sent again, because of [ChangeWhile].
var ErrLate = errors.New("it was not ready in time")

type permitKey struct{}

// ChangeWhile returns a context in which changes are sent only until permit ends. Unlike a deadline, that interrupts
// neither a request nor the wait for its effect, so the caller learns what has happened.
func ChangeWhile(ctx, permit context.Context) context.Context {
	return context.WithValue(ctx, permitKey{}, permit)
}

func mayChange(ctx context.Context) bool {
	permit, limited := ctx.Value(permitKey{}).(context.Context)
	return !limited || permit.Err() == nil
}

// act runs an action that must not happen twice. After a failure it asks whether the action has taken effect all the
// same, and sends it again only if it has not.
func act(ctx context.Context, limit time.Duration, send func() error, done func() (bool, error)) (err error) {
	for attempt := range backoff(limit).Attempts(ctx) {
		if attempt.Number > 1 {
			happened, unknown := done()
			if happened {
				return nil
			}
			if unknown != nil {
				return cmp.Or(context.Cause(ctx), err)
			}
		}
		err = send()
		if !passing(err) {
			break
		}
	}
	if err == nil {
		return nil
	}
	if happened, _ := done(); happened {
		return nil
	}
	return cmp.Or(context.Cause(ctx), err)
}
