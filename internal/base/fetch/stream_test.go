package fetch

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/fetch/fetchtest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestStream(t *testing.T) {
	const url, address = "https://images.example/disk.img", "192.0.2.1:443"
	long := strings.Repeat("0123456789abcdef", 1<<16) // 1 MiB
	send := func(parts int, pause time.Duration) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			for i := range parts {
				if _, err := io.WriteString(w, long[i<<16:(i+1)<<16]); err != nil {
					return
				}
				w.(http.Flusher).Flush()
				select {
				case <-r.Context().Done():
					return
				case <-time.After(pause):
				}
			}
		}
	}
	errFull := errors.New("the disk is full")
	for name, c := range map[string]struct {
		handler http.HandlerFunc
		foreign bool
		fail    bool
		want    int
		wantErr string
	}{
		"at once":             {handler: send(16, 0), want: 1 << 20},
		"slow":                {handler: send(16, 29*time.Second), want: 1 << 20},
		"stalled":             {handler: send(16, 31*time.Second), want: 1 << 16, wantErr: "no data for 30s"},
		"no response":         {handler: func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, wantErr: "no data for 30s"},
		"broken off":          {handler: func(w http.ResponseWriter, r *http.Request) { send(3, 0)(w, r); panic(http.ErrAbortHandler) }, want: 3 << 16, wantErr: "EOF"},
		"404":                 {handler: always(404)(1), wantErr: "HTTP status 404 Not Found"},
		"redirect":            {handler: redirect(1), wantErr: "redirects are not followed"},
		"another length":      {handler: func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "short") }, wantErr: "the file is 5 bytes, want 1048576"},
		"another CA":          {handler: send(16, 0), foreign: true, wantErr: "untrusted server certificate"},
		"error of the reader": {handler: send(16, 0), fail: true, wantErr: "the disk is full"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cert, key, roots := certtest.SelfSigned(t, time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "images.example")
				if c.foreign {
					_, _, roots = certtest.SelfSigned(t, time.Now(), time.Now().Add(time.Hour), "images.example")
				}
				net := fetchtest.NewWire()
				net.HTTPS(t, address, cert, key, c.handler)
				open, admitted := 0, 0
				f := Fetcher{
					Lookup: fetchtest.Lookup("images.example", "192.0.2.1"), Dial: net.Dial,
					Allow: func(a []netip.Addr) (func() error, error) {
						open++
						admitted = len(a)
						return func() error { open--; return nil }, nil
					},
				}
				got := 0
				err := f.Stream(t.Context(), url, roots, 1<<20, func(r io.Reader) error {
					if c.fail {
						return errFull
					}
					n, err := io.Copy(io.Discard, r)
					got = int(n)
					return err
				})
				if got != c.want || (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(hints.Render(err), c.wantErr) {
					t.Errorf("%d bytes, error %v, want %d and %q", got, err, c.want, c.wantErr)
				}
				if open != 0 || admitted != 1 {
					t.Errorf("%d addresses admitted, the firewall is open %d times", admitted, open)
				}
			})
		})
	}
}
