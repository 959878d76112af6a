package quorum

import (
	"errors"
	"net/http"

	"github.com/strongroom/strongroom/internal/vault"
)

// UnsafeError says why the cluster cannot lose a member now.
type UnsafeError string

func (e UnsafeError) Error() string { return string(e) }

// LockedError says who else holds the lock.
type LockedError string

func (e LockedError) Error() string { return "one node at a time leaves the cluster: " + string(e) }

// RequestError is a request that failed.
type RequestError struct {
	What string // "list the members"
	Key  bool   // the request was for a [Key]
	Err  error
}

func (e *RequestError) Error() string {
	reason := e.Err.Error()
	if response, ok := errors.AsType[*vault.ResponseError](e.Err); ok && response.Errors != "" {
		reason = response.Errors
	}
	return "cannot " + e.What + ": " + reason
}

func (e *RequestError) Unwrap() error { return e.Err }

// NoAccess reports whether a [Key] cannot be used at all, because the cluster has no engine for it or the token's policies do not allow it.
func NoAccess(err error) bool {
	var request *RequestError
	status := vault.StatusCode(err)
	return errors.As(err, &request) && request.Key && (status == http.StatusForbidden || status == http.StatusNotFound)
}
