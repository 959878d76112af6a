package cloud

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

const (
	// maxDocument is the largest document: Azure's contains the user data.
	maxDocument = 256 << 10
	// retryTime is longer than Azure's service is away for an update: 70 seconds.
	retryTime = 75 * time.Second
	maxPause  = 8 * time.Second
)

// Entry is a document of a metadata service.
type Entry struct {
	Service *MetadataService
	Path    string
	What    string // its name in errors
	Hint    string // for an instance that does not have it
}

// Read returns an entry that the instance needs. It retries after temporary statuses, for as long as the context and
// retryTime allow another attempt.
func (e Entry) Read(ctx context.Context, metadata Metadata) ([]byte, error) {
	end := time.Now().Add(retryTime)
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}
	var last error
	for attempt := range wait.Backoff(time.Second, maxPause, 2).Attempts(ctx) {
		status, content, err := metadata.GetMetadata(ctx, e.Service, e.Path, maxDocument)
		switch {
		case err != nil:
			return nil, fmt.Errorf("cannot get %s: %w", e.What, err)
		case status == http.StatusOK && len(content) > 0:
			return content, nil
		case status == http.StatusOK:
			return nil, hints.With(fmt.Errorf("cannot get %s: metadata service: empty response", e.What), e.Hint)
		}
		err = fmt.Errorf("cannot get %s: metadata service: HTTP status %d", e.What, status)
		if !e.temporary(status) {
			return nil, hints.With(err, e.Hint)
		}
		if time.Now().Add(attempt.Pause).After(end) {
			if status == http.StatusNotFound {
				err = hints.With(err, e.Hint)
			}
			return nil, err
		}
		last = err
	}
	return nil, errors.Join(last, context.Cause(ctx))
}

// temporary reports whether a retry can succeed.
func (e Entry) temporary(status int) bool {
	return status == http.StatusTooManyRequests || status >= 500 || slices.Contains(e.Service.Updating, status)
}

// Poll sends one request for an entry that comes and goes. It returns "" if there is none now.
func (e Entry) Poll(ctx context.Context, metadata Metadata) (string, error) {
	status, content, err := metadata.GetMetadata(ctx, e.Service, e.Path, maxDocument)
	switch {
	case err != nil:
		return "", err
	case status == http.StatusOK:
		return strings.TrimSpace(string(content)), nil
	case status == http.StatusNotFound:
		return "", nil
	}
	path, _, _ := strings.Cut(e.Path, "?")
	return "", fmt.Errorf("metadata service: %s: HTTP status %d", path, status)
}
