package outbox

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// Client uses the outbox of this node.
type Client struct {
	Root string
}

// Seal returns when all entries that the server had written are in pieces. Their upload begins at once. Without a
// snapshot block, it returns the status and [ErrOff].
func (c Client) Seal(ctx context.Context) (Status, error) {
	s, err := call[Status](ctx, c, "seal", request{})
	if err == nil && !s.Sealing {
		return s, ErrOff
	}
	return s, err
}

// Status returns the present status.
func (c Client) Status(ctx context.Context) (Status, error) {
	return call[Status](ctx, c, "status", request{})
}

// NoteFetched records that pieces have a copy outside the node.
func (c Client) NoteFetched(ctx context.Context, through Numbers) (Status, error) {
	return call[Status](ctx, c, "copied", request{Place: fetched, Through: through})
}

// Flush seals, and waits until each store has the pieces or has failed. It returns an error if an entry then exists
// only on this node although there is a store, so the server must be stopped for it to succeed reliably.
func (c Client) Flush(ctx context.Context) (Status, error) {
	s, err := c.Seal(ctx)
	if err != nil {
		return s, err
	}
	sealedAt := s.At
	isPending := func(store StoreStatus) bool {
		hasFailed := store.Error != "" && store.TriedAt.After(sealedAt)
		return store.Waiting > 0 && !hasFailed
	}
	for range wait.Every(200 * time.Millisecond).Attempts(ctx) {
		if now, err := c.Status(ctx); err == nil {
			s = now
		}
		if !slices.ContainsFunc(s.Stores, isPending) {
			break
		}
	}
	return s, s.checkUploaded()
}

// End is for a node whose server has stopped for good. Once all entries have a copy, it uploads a final piece, which shows that.
func (c Client) End(ctx context.Context) error {
	if _, err := c.Flush(ctx); err != nil {
		return err
	}
	if _, err := call[Status](ctx, c, "end", request{}); err != nil {
		return err
	}
	_, err := c.Flush(ctx)
	return err
}

func (s Status) checkUploaded() error {
	if len(s.Stores) == 0 || s.OnlyHereSince.IsZero() {
		return nil
	}
	reasons := []string{"audit entries since " + s.OnlyHereSince.Format(time.RFC3339) + " exist only on this node"}
	for _, store := range s.Stores {
		if store.Error != "" {
			reasons = append(reasons, store.Name+": "+store.Error)
		}
	}
	return hints.With(errors.New(strings.Join(reasons, "; ")), "repair the store, or copy the entries with imagebuild snapshot fetch")
}

func call[T any](ctx context.Context, c Client, operation string, r request) (result T, err error) {
	body, err := c.post(ctx, operation, r)
	if err != nil {
		return result, err
	}
	defer body.Close()
	err = json.NewDecoder(body).Decode(&result)
	return result, err
}

func (c Client) post(ctx context.Context, operation string, r request) (io.ReadCloser, error) {
	parameters, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	outgoing, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://outbox/"+operation, bytes.NewReader(parameters))
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{DisableKeepAlives: true, DialContext: c.dial}
	response, err := transport.RoundTrip(outgoing)
	if err != nil {
		return nil, hints.With(fmt.Errorf("cannot reach the outbox of the audit log: %w", err), "read the journal of hostcheck-audit.service")
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotFound {
		return nil, fmt.Errorf("%s: %w", r.Path, objectstore.ErrNotFound)
	}
	message, err := text.ReadAll(response.Body, maxRequest)
	if err != nil {
		return nil, err
	}
	return nil, errors.New(string(bytes.TrimSpace(message)))
}

func (c Client) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(c.Root, SocketPath))
}

// Sink returns the outbox as a store of backups that contains only pieces, and cannot be changed.
func (c Client) Sink() objectstore.Store { return sink{client: c} }

type sink struct {
	client Client
	path   string
}

var errReadOnly = errors.New("the outbox is read-only")

func (sink) Name() string { return "outbox" }

func (sink) Create(context.Context, string) (objectstore.Upload, error) { return nil, errReadOnly }

func (sink) Remove(context.Context, string) error { return errReadOnly }

func (s sink) Folder(name string) objectstore.Store { return sink{s.client, path.Join(s.path, name)} }

func (s sink) Folders(ctx context.Context) ([]string, error) {
	l, err := call[listing](ctx, s.client, "list", request{Path: s.path})
	return l.Folders, err
}

func (s sink) List(ctx context.Context) ([]objectstore.Object, error) {
	l, err := call[listing](ctx, s.client, "list", request{Path: s.path})
	return l.Objects, err
}

func (s sink) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	return s.client.post(ctx, "read", request{Path: path.Join(s.path, name)})
}
