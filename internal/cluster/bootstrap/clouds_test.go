package bootstrap

import (
	"crypto/x509"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// The first start's lock lies in any store that knows a condition, and in no directory.
func TestOpenLockStore(t *testing.T) {
	references := reference.Reader{RootCAs: x509.NewCertPool()}
	for _, sink := range []node.SnapshotSink{
		{Type: "s3", Options: map[string]string{"bucket": "b", "region": "eu-central-1"}}, {Type: "gcs", Options: map[string]string{"bucket": "b"}},
		{Type: "azblob", Options: map[string]string{"account": "acct", "container": "c", "endpoint_suffix": "blob.core.windows.net"}},
	} {
		if s, err := OpenLockStore(sink, references, nil); err != nil || s.Name() == "" {
			t.Errorf("%s: %v", sink.Type, err)
		}
	}
	for _, kind := range []string{"file", "tape"} {
		if _, err := OpenLockStore(node.SnapshotSink{Type: kind}, references, nil); err == nil || !strings.HasPrefix(err.Error(), "lock_store: ") {
			t.Errorf("%s: %v", kind, err)
		}
	}
}
