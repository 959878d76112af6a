package quorum

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault"
)

// ErrChanged is the error of a write to a [Key] that somebody else has written since it was read.
var ErrChanged = errors.New("somebody else has written it")

// catchUpTimeout bounds the wait for a server to have the version that was just written.
const catchUpTimeout = 5 * time.Second

// Key is an entry of the cluster's KV engine (version 2), whose check-and-set decides between two writers.
type Key[T any] struct {
	API  API
	Name string // for messages: "the lock"
	Path string
	Pace time.Duration // between two reads that wait for a version

	Value   T      // as it was last read or written
	content []byte // of Value, with the fields that T lacks
	version int    // 0: it was never written
	since   time.Time
}

// format is named after the entry, such as "strongroom.kv-up/v1".
func (k *Key[T]) format() stored.Format[T] {
	return stored.Format[T]{Schema: "strongroom.kv-" + path.Base(k.Path) + "/v1"}
}

// Since returns when the version was first read, or when its write was sent. A holder's lease therefore ends before anybody else thinks so.
func (k *Key[T]) Since() time.Time { return k.since }

// Read updates Value.
func (k *Key[T]) Read(ctx context.Context) error {
	content, version, err := k.get(ctx)
	if err != nil {
		return err
	}
	var value T
	if content != nil {
		value, err = k.format().Decode(content)
	}
	if err != nil {
		return fmt.Errorf("read %s %s: %w", k.Name, k.Path, err)
	}
	if version != k.version || k.since.IsZero() {
		k.since = time.Now()
	}
	k.Value = value
	k.content = content
	k.version = version
	return nil
}

func (k *Key[T]) get(ctx context.Context) (content []byte, version int, err error) {
	var response struct {
		Data struct {
			Data     json.RawMessage `json:"data"`
			Metadata struct {
				Version int `json:"version"`
			} `json:"metadata"`
		} `json:"data"`
	}
	if err := k.API.Read(ctx, k.Path, &response); err != nil && !vault.IsNotFound(err) {
		return nil, 0, &RequestError{What: "read " + k.Name + " " + k.Path, Key: true, Err: err}
	}
	return response.Data.Data, response.Data.Metadata.Version, nil
}

// Write replaces the version that was last read or written, or returns [ErrChanged].
func (k *Key[T]) Write(ctx context.Context, value T) error {
	var response struct {
		Data struct {
			Version int `json:"version"`
		} `json:"data"`
	}
	content, err := k.format().Encode(value, k.content)
	if err != nil {
		return fmt.Errorf("write %s %s: %w", k.Name, k.Path, err)
	}
	request := map[string]any{"options": map[string]int{"cas": k.version}, "data": json.RawMessage(content)}
	sent := time.Now()
	err = k.API.Write(ctx, k.Path, request, &response)
	switch {
	case err != nil && strings.Contains(vault.Reason(err), "check-and-set parameter did not match"):
		return ErrChanged
	case err != nil:
		return &RequestError{What: "write " + k.Name + " " + k.Path, Key: true, Err: err}
	}
	k.Value = value
	k.content = content
	k.version = response.Data.Version
	k.since = sent
	k.catchUp(ctx)
	return nil
}

// catchUp waits until the server has the version that was written. A standby of OpenBao that answers reads compares the version of a write with its
// own copy before it forwards the write, and would refuse the next one. If the wait fails, that write reports it.
func (k *Key[T]) catchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	for range wait.Every(k.Pace).Attempts(ctx) {
		_, version, err := k.get(ctx)
		if err != nil || version >= k.version {
			return
		}
	}
}
