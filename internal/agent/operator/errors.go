package operator

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Code is the kind of an [Error]. It is also the label "result" of the metric of requests.
type Code string

// After any of these codes but Failed, nothing has changed on the node.
const (
	Unauthenticated Code = "unauthenticated" // the client has no valid certificate
	Forbidden       Code = "forbidden"       // its role is too weak
	Unknown         Code = "unknown"         // there is no such operation
	TooLarge        Code = "too_large"
	Malformed       Code = "malformed"
	Repeated        Code = "repeated"    // the request id was used already, or is not from this service
	WrongNode       Code = "wrong_node"  // the request names another node or another boot
	Busy            Code = "busy"        // a limit is reached, or another operation is running
	Refused         Code = "refused"     // the operation is not safe or not possible in the node's state
	Unavailable     Code = "unavailable" // the worker cannot be reached
	Failed          Code = "failed"      // the operation was started, and did not succeed
)

// Error is the reason why a request did not succeed.
type Error struct {
	Code    Code   `json:"code"`
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
}

func (e *Error) Error() string { return e.Message }

// ErrorHint is for package hints.
func (e *Error) ErrorHint() string { return e.Hint }

// Errorf returns an [Error]. The hint may be empty. It follows those of an error that the format quotes with %w.
func Errorf(code Code, hint, format string, args ...any) error {
	err := hints.With(fmt.Errorf(format, args...), hint)
	return &Error{Code: code, Message: err.Error(), Hint: hints.Of(err)}
}

// ErrorOf converts any error, with its hints. The code is that of the [Error] that it wraps, or else Failed.
func ErrorOf(err error) *Error {
	out := &Error{Code: Failed, Message: hints.Line(err), Hint: hints.Of(err)}
	if inner, ok := errors.AsType[*Error](err); ok {
		out.Code = inner.Code
	}
	return out
}
