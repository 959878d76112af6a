package snapshot

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"

	"golang.org/x/oauth2"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/gcp"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// gcpPart is the smallest part of a resumable upload: https://docs.cloud.google.com/storage/docs/performing-resumable-uploads
const gcpPart = 256 << 10

// fakeGCP is a small Cloud Storage with the rules of resumable uploads.
type fakeGCP struct {
	*httptest.Server
	mu       sync.Mutex
	objects  map[string][]byte
	sessions map[string]*session
	started  int
	before   func(http.ResponseWriter, *http.Request) bool // false: it has responded
	accepts  int                                           // bytes of the next part; 0: all
}

type session struct {
	name    string
	content []byte
}

func newFakeGCP(t testing.TB) *fakeGCP {
	g := &fakeGCP{objects: map[string][]byte{}, sessions: map[string]*session{}}
	g.Server = httptest.NewTLSServer(http.HandlerFunc(g.serve))
	t.Cleanup(g.Close)
	return g
}

func (g *fakeGCP) serve(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	// https://docs.cloud.google.com/storage/docs/xml-api/post-object-resumable
	if r.ContentLength < 0 {
		w.WriteHeader(http.StatusLengthRequired)
		return
	}
	if r.Header.Get("Authorization") != "Bearer ya29.token" {
		refuse(w, http.StatusUnauthorized, "authError")
		return
	}
	if g.before != nil && !g.before(w, r) {
		return
	}
	const bucket, uploads = "/storage/v1/b/backup/o", "/upload/storage/v1/b/backup/o"
	q := r.URL.Query()
	done := func(name string, content []byte) {
		g.objects[name] = content
		_ = json.NewEncoder(w).Encode(map[string]any{"name": name, "size": strconv.Itoa(len(content))})
	}
	switch path := r.URL.EscapedPath(); {
	case path == uploads && q.Get("upload_id") != "":
		s := g.sessions[q.Get("upload_id")]
		switch {
		case s == nil:
			refuse(w, http.StatusGone, "gone")
		case r.Method == http.MethodDelete:
			delete(g.sessions, q.Get("upload_id"))
			w.WriteHeader(499)
		default:
			g.part(w, r, s, body, done)
		}
	case path == uploads && q.Get("uploadType") == "media":
		if _, there := g.objects[q.Get("name")]; there && q.Get("ifGenerationMatch") == "0" {
			refuse(w, http.StatusPreconditionFailed, "conditionNotMet")
			return
		}
		done(q.Get("name"), body)
	case path == uploads && q.Get("uploadType") == "resumable":
		g.started++
		id := fmt.Sprint(g.started)
		g.sessions[id] = &session{name: q.Get("name")}
		// Behind a private endpoint the host is another one.
		w.Header().Set("Location", "https://storage.googleapis.com"+uploads+"?uploadType=resumable&upload_id="+id)
	case path == bucket && r.Method == http.MethodGet:
		g.list(w, q)
	case strings.HasPrefix(path, bucket+"/"):
		name, _ := url.PathUnescape(strings.TrimPrefix(path, bucket+"/"))
		content, there := g.objects[name]
		switch {
		case !there:
			refuse(w, http.StatusNotFound, "notFound")
		case r.Method == http.MethodDelete:
			delete(g.objects, name)
			w.WriteHeader(http.StatusNoContent)
		case q.Get("alt") == "media":
			_, _ = w.Write(content)
		default:
			refuse(w, http.StatusBadRequest, "invalid")
		}
	default:
		refuse(w, http.StatusNotFound, "notFound")
	}
}

func refuse(w http.ResponseWriter, status int, reason string) {
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"error": map[string]any{"code": status, "message": "no " + reason, "errors": []any{map[string]any{"reason": reason}}}})
}

// unavailable allows an immediate retry.
func unavailable(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "0")
	w.WriteHeader(http.StatusServiceUnavailable)
}

func (g *fakeGCP) part(w http.ResponseWriter, r *http.Request, s *session, body []byte, done func(string, []byte)) {
	var first, last, total int
	span := strings.Replace(r.Header.Get("Content-Range"), "/*", "/-1", 1)
	if n, _ := fmt.Sscanf(span, "bytes %d-%d/%d", &first, &last, &total); n == 3 {
		if first > len(s.content) || last-first+1 != len(body) || total < 0 && len(body)%(256<<10) != 0 {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		if g.accepts > 0 && g.accepts < len(body) {
			body, g.accepts = body[:g.accepts], 0
		}
		s.content = append(s.content[:first], body...)
	} else if _, err := fmt.Sscanf(span, "bytes */%d", &total); err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	if total == len(s.content) {
		delete(g.sessions, r.URL.Query().Get("upload_id"))
		done(s.name, s.content)
		return
	}
	if len(s.content) > 0 {
		w.Header().Set("Range", fmt.Sprintf("bytes=0-%d", len(s.content)-1))
	}
	w.WriteHeader(http.StatusPermanentRedirect)
}

// list has pages of two.
func (g *fakeGCP) list(w http.ResponseWriter, q url.Values) {
	page := struct {
		Next     string              `json:"nextPageToken,omitempty"`
		Prefixes []string            `json:"prefixes,omitempty"`
		Items    []map[string]string `json:"items"`
	}{}
	names, next := listingPage(g.objects, q.Get("prefix"), q.Get("delimiter"), q.Get("pageToken"))
	page.Next = next
	for _, name := range names {
		if strings.HasSuffix(name, "/") {
			page.Prefixes = append(page.Prefixes, name)
			continue
		}
		page.Items = append(page.Items, map[string]string{"name": name, "size": strconv.Itoa(len(g.objects[name]))})
	}
	_ = json.NewEncoder(w).Encode(page)
}

func (g *fakeGCP) sink(text string) *gcp.Bucket {
	client := g.Client()
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &gcp.Bucket{SinkName: "gcs:backup/vault/prod/", Client: gcp.NewClient(client, token(text), 2), Endpoint: g.URL, Bucket: "backup", Prefix: "vault/prod/", PartSize: gcpPart}
}

func token(text string) oauth2.TokenSource {
	return oauth2.StaticTokenSource(&oauth2.Token{AccessToken: text})
}

func TestGCPBucket(t *testing.T) {
	g := newFakeGCP(t)
	testStore(t, g.sink("ya29.token"), gcpPart)
	if len(g.sessions) > 0 {
		t.Errorf("%d uploads are unfinished", len(g.sessions))
	}
}

// An upload continues when the store is busy, and when it has accepted only half of a part.
func TestGCPBucketContinues(t *testing.T) {
	g := newFakeGCP(t)
	busy := 2
	g.accepts = gcpPart
	s := g.sink("ya29.token")
	s.PartSize = 2 * gcpPart
	g.before = func(w http.ResponseWriter, r *http.Request) bool {
		if busy > 0 && r.Method == http.MethodPut {
			busy--
			unavailable(w)
			return false
		}
		return true
	}
	content := random(5*gcpPart + 1)
	if err := objectstore.Put(t.Context(), s, "large", content); err != nil || busy != 0 || g.accepts != 0 || !bytes.Equal(g.objects["vault/prod/large"], content) {
		t.Errorf("%d bytes, %v", len(g.objects["vault/prod/large"]), err)
	}
}

// A failed upload leaves nothing, and its error does not contain the URL of the session.
func TestGCPBucketFails(t *testing.T) {
	g := newFakeGCP(t)
	g.before = func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && !strings.HasPrefix(r.Header.Get("Content-Range"), "bytes 0-") {
			unavailable(w)
			return false
		}
		return true
	}
	if err := objectstore.Put(t.Context(), g.sink("ya29.token"), "large", random(3*gcpPart)); err == nil || !strings.Contains(err.Error(), "HTTP status 503") || strings.Contains(hints.Render(err), "upload_id") {
		t.Errorf("got %v", err)
	}
	if len(g.objects) > 0 || len(g.sessions) > 0 {
		t.Errorf("%d objects, %d sessions", len(g.objects), len(g.sessions))
	}
}

// An error names the permission that is missing, or what protects the object.
func TestGCPBucketErrors(t *testing.T) {
	g := newFakeGCP(t)
	if _, err := g.sink("ya29.other").List(t.Context()); err == nil || !strings.Contains(hints.Render(err), "authError") || !strings.Contains(hints.Render(err), "hint: grant the instance's service account storage.objects") || strings.Contains(hints.Render(err), "ya29") {
		t.Errorf("another token: %v", err)
	}
	g.before = func(w http.ResponseWriter, _ *http.Request) bool {
		refuse(w, http.StatusForbidden, "retentionPolicyNotMet")
		return false
	}
	if err := g.sink("ya29.token").Remove(t.Context(), "x"); !errors.Is(err, ErrRetained) {
		t.Errorf("in retention: %v", err)
	}
}
