package install_test

import (
	"bytes"
	"crypto/x509"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestDownloadPrefersTheCompressedImageAndVerifiesIt(t *testing.T) {
	content, want := baked()
	pack := func(image []byte) []byte {
		var b bytes.Buffer
		must.NoError(t, install.Pack(&b, bytes.NewReader(image)))
		return b.Bytes()
	}
	packed := pack(content)
	for name, c := range map[string]struct {
		packed, plain []byte
		err           string
	}{
		"only the compressed copy is needed":    {packed: packed},
		"a server may lack the compressed copy": {plain: content},
		"a page may stand in its place":         {packed: []byte("<html>Sorry</html>"), plain: content},
		"another image is refused":              {packed: pack(make([]byte, len(content))), err: "wrong image"},
		"a larger image is refused":             {packed: pack(slices.Concat(content, content)), err: "larger than"},
		"half a copy is refused":                {packed: packed[:len(packed)/2], err: "incomplete image"},
		"a server without the image is named":   {err: "disk.img: HTTP status 404"},
		"the fault of the only copy is named":   {packed: []byte("<html>Sorry</html>"), err: "disk.img.zst"},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string][]byte{"/disk.img.zst": c.packed, "/disk.img": c.plain}
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if files[r.URL.Path] == nil {
					w.WriteHeader(http.StatusNotFound)
				}
				_, _ = w.Write(files[r.URL.Path])
			}))
			defer server.Close()
			download := install.Download{Order: install.Order{URL: server.URL + "/disk.img", Image: want},
				Roots: x509.NewCertPool(), Log: quiet}
			download.Roots.AddCert(server.Certificate())
			d := newDisk(t, want.Disk)
			err := install.Write(t.Context(), d, want.Disk, want, download.Fetch, quiet)
			if c.err == "" {
				if err != nil || !bytes.Equal(d.content(t, want.Size), content) {
					t.Errorf("the image is not on the disk: %v", err)
				}
				return
			}
			_, triedAgain := errors.AsType[*install.SourceError](err)
			if !triedAgain || !strings.Contains(hints.Render(err), c.err) || startable(d.content(t, 512)) {
				t.Errorf("the error is %v", err)
			}
		})
	}
}
