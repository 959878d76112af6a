package snapshot

import (
	"context"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/azure"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// blobs is a small Blob service.
type blobs struct {
	*httptest.Server
	mu     sync.Mutex
	there  map[string][]byte
	blocks map[string][]byte                             // by name and id
	before func(http.ResponseWriter, *http.Request) bool // false: it has responded
}

func newBlobs(t testing.TB) *blobs {
	b := &blobs{there: map[string][]byte{}, blocks: map[string][]byte{}}
	b.Server = httptest.NewTLSServer(http.HandlerFunc(b.serve))
	t.Cleanup(b.Close)
	return b
}

func (b *blobs) serve(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	refuse := func(status int, code string) { azureResponse(w, status, code) }
	if r.Header.Get("Authorization") != "Bearer eyJ.token" {
		refuse(http.StatusForbidden, "AuthorizationPermissionMismatch")
		return
	}
	if b.before != nil && !b.before(w, r) {
		return
	}
	q := r.URL.Query()
	rest, ok := strings.CutPrefix(r.URL.Path, "/backup")
	if !ok {
		refuse(http.StatusNotFound, "ContainerNotFound")
		return
	}
	if rest == "" && q.Get("restype") == "container" && q.Get("comp") == "list" && r.Method == http.MethodGet {
		b.list(w, q)
		return
	}
	name := strings.TrimPrefix(rest, "/")
	content, there := b.there[name]
	switch {
	case r.Method == http.MethodPut && q.Get("comp") == "block":
		if id, err := base64.StdEncoding.DecodeString(q.Get("blockid")); err != nil || len(id) > 64 || len(body) == 0 {
			refuse(http.StatusBadRequest, "InvalidBlockId")
			return
		}
		b.blocks[name+"?"+q.Get("blockid")] = body
		w.WriteHeader(http.StatusCreated)
	case r.Method == http.MethodPut && q.Get("comp") == "blocklist":
		var list struct {
			XMLName xml.Name `xml:"BlockList"`
			Latest  []string
		}
		if err := xml.Unmarshal(body, &list); err != nil {
			refuse(http.StatusBadRequest, "InvalidXmlDocument")
			return
		}
		var all []byte
		for _, id := range list.Latest {
			part, there := b.blocks[name+"?"+id]
			if !there {
				refuse(http.StatusBadRequest, "InvalidBlockList")
				return
			}
			all = append(all, part...)
		}
		b.there[name] = all
		w.WriteHeader(http.StatusCreated)
	case r.Method == http.MethodPut && q.Get("comp") == "" && r.Header.Get("X-Ms-Blob-Type") == "BlockBlob":
		if there && r.Header.Get("If-None-Match") == "*" {
			refuse(http.StatusConflict, "BlobAlreadyExists")
			return
		}
		b.there[name] = body
		w.WriteHeader(http.StatusCreated)
	case !there:
		refuse(http.StatusNotFound, "BlobNotFound")
	case r.Method == http.MethodGet:
		_, _ = w.Write(content)
	case r.Method == http.MethodDelete:
		delete(b.there, name)
		w.WriteHeader(http.StatusAccepted)
	default:
		refuse(http.StatusBadRequest, "InvalidQueryParameterValue")
	}
}

func azureResponse(w http.ResponseWriter, status int, code string) {
	w.Header().Set("X-Ms-Error-Code", code)
	w.WriteHeader(status)
	fmt.Fprintf(w, "\xef\xbb\xbf<?xml version=\"1.0\" encoding=\"utf-8\"?><Error><Code>%s</Code><Message>no\nRequestId:1</Message></Error>", code)
}

// list has pages of two.
func (b *blobs) list(w http.ResponseWriter, q url.Values) {
	names, next := listingPage(b.there, q.Get("prefix"), q.Get("delimiter"), q.Get("marker"))
	w.Header().Set("Content-Type", "application/xml")
	fmt.Fprint(w, "\xef\xbb\xbf<?xml version=\"1.0\" encoding=\"utf-8\"?><EnumerationResults ServiceEndpoint=\"https://x/\" ContainerName=\"backup\"><Blobs>")
	for _, name := range names {
		if strings.HasSuffix(name, "/") {
			fmt.Fprintf(w, "<BlobPrefix><Name>%s</Name></BlobPrefix>", name)
			continue
		}
		fmt.Fprintf(w, "<Blob><Name>%s</Name><Properties><Content-Length>%d</Content-Length><BlobType>BlockBlob</BlobType></Properties></Blob>", name, len(b.there[name]))
	}
	fmt.Fprintf(w, "</Blobs><NextMarker>%s</NextMarker></EnumerationResults>", next)
}

func (b *blobs) sink(token string) *azure.Bucket {
	client, err := container.NewClient(b.URL+"/backup", azureToken(token), &container.ClientOptions{ClientOptions: azcore.ClientOptions{
		Transport: b.Client(), Retry: policy.RetryOptions{RetryDelay: time.Millisecond, MaxRetryDelay: time.Millisecond},
	}})
	if err != nil {
		panic(err)
	}
	return &azure.Bucket{SinkName: "azblob:acct/backup/vault/prod/", Client: client, Prefix: "vault/prod/", PartSize: testPart}
}

type azureToken string

func (a azureToken) GetToken(context.Context, policy.TokenRequestOptions) (azcore.AccessToken, error) {
	return azcore.AccessToken{Token: string(a), ExpiresOn: time.Now().Add(time.Hour)}, nil
}

func TestAzureBlob(t *testing.T) {
	testStore(t, newBlobs(t).sink("eyJ.token"), testPart)
}

// A failed upload is invisible.
func TestAzureBlobFails(t *testing.T) {
	for _, step := range []string{"block", "blocklist"} {
		b := newBlobs(t)
		b.before = func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Query().Get("comp") == step {
				w.WriteHeader(http.StatusInternalServerError)
				return false
			}
			return true
		}
		if err := objectstore.Put(t.Context(), b.sink("eyJ.token"), "large", random(3*testPart)); err == nil || !strings.Contains(err.Error(), "HTTP status 500") || len(b.there) > 0 {
			t.Errorf("%s: %d blobs, %v", step, len(b.there), err)
		}
	}
}

// An error names the role or the container that is missing, or what protects the blob.
func TestAzureBlobErrors(t *testing.T) {
	b := newBlobs(t)
	if _, err := b.sink("eyJ.other").List(t.Context()); err == nil || !strings.Contains(hints.Render(err), "AuthorizationPermissionMismatch") || !strings.Contains(hints.Render(err), "Storage Blob Data Contributor") || strings.Contains(hints.Render(err), "eyJ") {
		t.Errorf("another token: %v", err)
	}
	for _, c := range []struct {
		status     int
		code, want string
	}{{http.StatusNotFound, "ContainerNotFound", "hint: create the container"}, {http.StatusConflict, "BlobImmutableDueToPolicy", ErrRetained.Error()}} {
		b.before = func(w http.ResponseWriter, _ *http.Request) bool {
			azureResponse(w, c.status, c.code)
			return false
		}
		if err := b.sink("eyJ.token").Remove(t.Context(), "x"); err == nil || !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("%s: %v", c.code, err)
		}
	}
}
