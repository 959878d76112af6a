package twoyears

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const bucketName = "backups"

// always covers the dates of all stories.
var always = certtest.Validity{From: time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC), Until: time.Date(2125, 1, 1, 0, 0, 0, 0, time.UTC)}

// bucket is an S3 server on the loopback interface. It checks the id of an access key, and no signature.
type bucket struct {
	objects *s3mem.Backend
	port    int
	ca      []byte
	rotten  []string // the digests of damaged objects

	mu            sync.Mutex
	oldest, given int       // the numbers of the access keys that are valid
	date          time.Time // of the last request, whose sender is on the story's clock
}

// newBucket returns nil for a seed without one. The model's clock must not be running, because it would wait for the server.
func newBucket(t *testing.T, seed uint64) *bucket {
	if !hasBucket(seed) {
		return nil
	}
	ca := certtest.NewCA(t, always)
	b := &bucket{ca: ca.PEM}
	b.objects = s3mem.New(s3mem.WithTimeSource(b))
	must.NoError(t, b.objects.CreateBucket(bucketName))
	server := httptest.NewUnstartedServer(b.guard(gofakes3.New(b.objects, gofakes3.WithTimeSkewLimit(0)).Server()))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{must.Get(tls.X509KeyPair(ca.Issue(always, "127.0.0.1", "host.lab")))}}
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, 0)
	server.Config.SetKeepAlivesEnabled(false) // The model's clock would also wait for an idle connection.
	server.StartTLS()
	t.Cleanup(server.Close)
	b.port = server.Listener.Addr().(*net.TCPAddr).Port
	return b
}

var signedWith = regexp.MustCompile(`Credential=key-(\d+)/`)

func (b *bucket) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !b.admits(r) {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, "<Error><Code>InvalidAccessKeyId</Code><Message>The access key does not exist.</Message></Error>")
			return
		}
		if r.URL.Query().Has("versioning") { // No story needs an earlier version, so none is kept.
			fmt.Fprint(w, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (b *bucket) admits(r *http.Request) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	match := signedWith.FindStringSubmatch(r.Header.Get("Authorization"))
	if match == nil {
		return false
	}
	b.date = must.Get(time.Parse(dateInNames, r.Header.Get("X-Amz-Date")))
	return must.Get(strconv.Atoi(match[1])) >= b.oldest
}

// Now implements [gofakes3.TimeSource].
func (b *bucket) Now() time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.date
}

// Since implements [gofakes3.TimeSource].
func (b *bucket) Since(then time.Time) time.Duration { return b.Now().Sub(then) }

// issueKey returns another id with each secret, as AWS does.
func (b *bucket) issueKey() (id, secret string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.given++
	return fmt.Sprint("key-", b.given), fmt.Sprint("secret-", b.given)
}

func (b *bucket) revokeEarlierKeys() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.oldest = b.given
}

// glob returns the objects in the cluster's prefix, in the order of their names.
func (b *bucket) glob(pattern string) []string {
	var names []string
	for _, o := range must.Get(b.objects.ListBucket(bucketName, nil, gofakes3.ListBucketPage{})).Contents {
		if must.Get(path.Match("prod/"+pattern, o.Key)) {
			names = append(names, o.Key)
		}
	}
	return names
}

func (b *bucket) newestBackup() string { return slices.Max(b.glob("*.snap.age")) }

func (b *bucket) images() []string {
	return where(b.glob("*.image.*"), func(name string) bool { return !strings.HasSuffix(name, ".json") })
}

func (b *bucket) read(name string) []byte {
	o := must.Get(b.objects.GetObject(bucketName, name, nil))
	defer o.Contents.Close()
	return must.Get(io.ReadAll(o.Contents))
}

func (b *bucket) remove(name string) { must.Get(b.objects.DeleteObject(bucketName, name)) }

func (b *bucket) flipBit(name string) {
	content := b.read(name)
	content[len(content)/2] ^= 1
	b.rotten = append(b.rotten, digest.Bytes(content))
	b.mu.Lock()
	b.date = b.date.Add(time.Second) // The object is no longer the one that was uploaded last.
	b.mu.Unlock()
	must.Get(b.objects.PutObject(bucketName, name, map[string]string{}, bytes.NewReader(content), int64(len(content)), nil))
}

func (b *bucket) isIntact(name string) bool {
	return !slices.Contains(b.rotten, digest.Bytes(b.read(name)))
}
