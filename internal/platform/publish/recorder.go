package publish

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// Route is a request to a REST API with its simulated response in a dry run.
type Route struct {
	Method string
	Path   *regexp.Regexp
	Action string // "images.insert"; empty if it is not recorded, such as for parts of an upload
	// Respond returns the response. nth is the number of earlier requests to the same URL.
	Respond func(r *http.Request, nth int) (status int, header http.Header, body any)
}

// RESTRecorder is the HTTP transport of a dry run: it records requests and does not send them.
type RESTRecorder struct {
	Calls  *Calls
	Routes []Route
	count  map[string]int
}

// RoundTrip records a request and returns the simulated response.
func (t *RESTRecorder) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		var err error
		body, err = firstPart(r)
		if err != nil {
			return nil, err
		}
	}
	for _, route := range t.Routes {
		if route.Method != r.Method || !route.Path.MatchString(r.URL.Path) {
			continue
		}
		if route.Action != "" {
			call := Call{Service: r.URL.Host, Action: route.Action, Method: r.Method, URL: withoutRequestID(r.URL)}
			if len(body) > 0 {
				call.Input = json.RawMessage(body)
			}
			t.Calls.Add(call)
		}
		if t.count == nil {
			t.count = map[string]int{}
		}
		key := r.Method + r.URL.Path
		status, header, response := route.Respond(r, t.count[key])
		t.count[key]++
		text, err := json.Marshal(response)
		if err != nil {
			return nil, err
		}
		if header == nil {
			header = http.Header{}
		}
		header.Set("Content-Type", "application/json")
		return &http.Response{
			Status: http.StatusText(status), StatusCode: status, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
			Header: header, Body: io.NopCloser(bytes.NewReader(text)), ContentLength: int64(len(text)), Request: r,
		}, nil
	}
	return nil, fmt.Errorf("unsupported request in a dry run: %s %s", r.Method, r.URL.Path)
}

// withoutRequestID leaves out the random id by which Google Cloud recognises a repeated request.
func withoutRequestID(u *url.URL) string {
	query := u.Query()
	if !query.Has("requestId") {
		return u.String()
	}
	query.Del("requestId")
	plain := *u
	plain.RawQuery = query.Encode()
	return plain.String()
}

// firstPart reads a body and returns the JSON in it, which is the first part of a multipart upload.
func firstPart(r *http.Request) ([]byte, error) {
	defer r.Body.Close()
	kind, parameters, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err == nil && strings.HasPrefix(kind, "multipart/") {
		part, err := multipart.NewReader(r.Body, parameters["boundary"]).NextPart()
		if err != nil {
			return nil, err
		}
		text, err := io.ReadAll(part)
		if err != nil {
			return nil, err
		}
		_, err = io.Copy(io.Discard, r.Body)
		return text, err
	}
	if kind != "application/json" {
		_, err := io.Copy(io.Discard, r.Body)
		return nil, err
	}
	text, err := io.ReadAll(r.Body)
	return bytes.TrimSpace(text), err
}
