package cloud

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// MetadataService describes the metadata service of a platform. It is a [Source].
//
// The protocol is small: a header, a few paths and plain text. The libraries of AWS and Google for it each add over
// 400 KB of binary and 0.7 MiB of memory to every command, and Azure has none. They also lack our limits: no redirect,
// one deadline, and a maximum size of the body. The tests compare our requests with theirs.
type MetadataService struct {
	Platform string // the name of the provider
	// Detect guards every request. On any other machine, anybody on the network could respond at the service's address
	// and configure the node.
	Detect    func(*Machine) bool
	Endpoints []string    // IP addresses, in the order in which they are tried
	Host      string      // of a request; "": the endpoint's address
	Header    http.Header // of every request
	Token     *Token      // nil: requests need none
	// Echo names a field of Header that the service repeats in its responses. A response without it is refused.
	Echo string

	UserDataPath string
	UserDataName string                       // the file name of node.hcl in messages
	Decode       func([]byte) ([]byte, error) // of the user data; nil: it is plain text
	InstancePath string                       // of the instance id

	// Updating are the statuses, beside 429 and 5xx, with which the service responds while it is away for an update.
	Updating []int
}

// Token describes how a session token is obtained, by a PUT, and presented.
type Token struct {
	Path    string
	Request http.Header // of the PUT
	Field   string      // of the header that carries the token
}

// errDisabled says that the metadata service is turned off for the instance.
var errDisabled = errors.New("disabled")

// UserData implements [Source].
func (s *MetadataService) UserData(ctx context.Context, m *Machine, limit int64) (Document, error) {
	content, err := s.read(ctx, m, s.UserDataPath, limit)
	switch {
	case errors.Is(err, errDisabled):
		m.Log.Warn("metadata service skipped: it is disabled for this instance", "platform", s.Platform)
		return Document{}, ErrNotFound
	case errors.Is(err, ErrNotFound), errors.Is(err, errBlocked):
		return Document{}, ErrNotFound
	case err != nil:
		return Document{}, hints.With(
			fmt.Errorf("cannot read node.hcl from the metadata service of %s: %w", s.Platform, err),
			"the firmware identifies this machine as an instance of "+s.Platform+", so the metadata service must respond; "+
				"to boot without it, pass node.hcl as the credential strongroom.node.hcl")
	}
	if s.Decode != nil {
		if content, err = s.Decode(content); err != nil {
			return Document{}, fmt.Errorf("%s is not a node.hcl: %w", s.UserDataName, err)
		}
	}
	if len(bytes.TrimSpace(content)) == 0 {
		return Document{}, ErrNotFound
	}
	return Document{s.UserDataName, content}, nil
}

// InstanceID implements [Source].
func (s *MetadataService) InstanceID(ctx context.Context, m *Machine) (string, error) {
	content, err := s.read(ctx, m, s.InstancePath, 1<<10)
	id := string(bytes.TrimSpace(content))
	switch {
	case errors.Is(err, errDisabled), errors.Is(err, errBlocked):
		return "", ErrNotFound
	case errors.Is(err, ErrNotFound): // every instance has an id, so this must not pass for a platform without ids
		err = errors.New("not found")
	case err == nil && !instanceID().MatchString(id):
		err = fmt.Errorf("invalid id %.80q", content)
	}
	if err != nil {
		return "", fmt.Errorf("cannot read the instance id from the metadata service of %s: %w", s.Platform, err)
	}
	return id, nil
}

// read returns the document at a path, or ErrNotFound, errDisabled or errBlocked. It retries.
func (s *MetadataService) read(ctx context.Context, m *Machine, path string, limit int64) (content []byte, err error) {
	onRetry := func(err error) {
		m.Log.Warn("cannot read node.hcl yet, retrying", "source", "the metadata service of "+s.Platform, "error", err)
	}
	err = fetch.Retry(ctx, onRetry, func(ctx context.Context) error {
		resp, err := m.request(s, func(c *session) (fetch.Response, error) { return c.get(ctx, path, limit) })
		switch {
		case err != nil:
			return err
		case resp.Status == http.StatusOK:
			content = resp.Body
			return nil
		case resp.Status == http.StatusNotFound:
			return ErrNotFound
		case slices.Contains(s.Updating, resp.Status):
			return fetch.Temporary(resp.Err())
		}
		return resp.Err()
	})
	return content, err
}
