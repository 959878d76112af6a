package cloudtest

import (
	"context"
	"net/http"
	"testing"

	"github.com/strongroom/strongroom/internal/cloud"
)

// MetadataFunc is a metadata service without a network. It returns the status and the content for a path.
type MetadataFunc func(platform, path string) (status int, content string)

// GetMetadata implements [cloud.Metadata].
func (f MetadataFunc) GetMetadata(_ context.Context, s *cloud.MetadataService, path string, _ int64) (int, []byte, error) {
	status, content := f(s.Platform, path)
	if status != http.StatusOK {
		return status, nil, nil
	}
	return status, []byte(content), nil
}

// PostMetadata implements [cloud.Metadata].
func (f MetadataFunc) PostMetadata(context.Context, *cloud.MetadataService, string, []byte) (int, error) {
	return http.StatusMethodNotAllowed, nil
}

// Always responds with the same content for every path.
func Always(content string) MetadataFunc {
	return func(string, string) (int, string) { return http.StatusOK, content }
}

// Response is a response of a [Script].
type Response struct {
	Status int
	Body   string
}

// OK is a response with status 200.
func OK(body string) Response { return Response{http.StatusOK, body} }

// Script responds with the first response for a path, and removes it unless it is the last one. Any other request
// fails the test.
type Script struct {
	MetadataFunc
	Requests int
}

// NewScript returns the metadata service of a platform.
func NewScript(t testing.TB, platform string, responses map[string][]Response) *Script {
	s := &Script{}
	s.MetadataFunc = func(on, path string) (int, string) {
		s.Requests++
		left := responses[path]
		if on != platform || len(left) == 0 {
			t.Errorf("unexpected request to %s: %s", on, path)
			return http.StatusBadRequest, ""
		}
		if len(left) > 1 {
			responses[path] = left[1:]
		}
		return left[0].Status, left[0].Body
	}
	return s
}
