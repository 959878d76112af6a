package snapshot

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/aws"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/aws"
	"github.com/strongroom/strongroom/internal/cloud/azure"
	"github.com/strongroom/strongroom/internal/cloud/gcp"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

func TestOpenSink(t *testing.T) {
	references := reference.Reader{RootCAs: x509.NewCertPool()}
	for name, c := range map[string]struct {
		sink node.SnapshotSink
		want func(Sink) bool
	}{
		"a directory that may fill": {node.SnapshotSink{Type: "file", Options: map[string]string{"directory": "/x", "make_room": "false"}},
			func(s Sink) bool { return s == File{Directory: "/x"} }},
		"a directory": {node.SnapshotSink{Type: "file", Options: map[string]string{"directory": "/x"}},
			func(s Sink) bool { return s.(nodeDirectory).File == File{Directory: "/x"} }},
		"S3": {node.SnapshotSink{Type: "s3", Options: map[string]string{"bucket": "b", "region": "eu-central-1"}}, func(s Sink) bool {
			o := s.(*aws.Bucket).Client.Options()
			return s.Name() == "s3:b/" && o.Region == "eu-central-1" && o.BaseEndpoint == nil && !o.UsePathStyle
		}},
		"S3 by a VPC endpoint": {node.SnapshotSink{Type: "s3", Options: map[string]string{"bucket": "b", "region": "eu-central-1", "endpoint": "https://bucket.vpce-1a2b.s3.eu-central-1.vpce.amazonaws.com"}},
			func(s Sink) bool {
				o := s.(*aws.Bucket).Client.Options()
				return *o.BaseEndpoint == "https://bucket.vpce-1a2b.s3.eu-central-1.vpce.amazonaws.com" && o.UsePathStyle
			}},
		"a compatible store, by host": {node.SnapshotSink{Type: "s3", Options: map[string]string{"bucket": "b", "endpoint": "https://s3.example.net", "path_style": "false"}},
			func(s Sink) bool { return !s.(*aws.Bucket).Client.Options().UsePathStyle }},
		"Google": {node.SnapshotSink{Type: "gcs", Options: map[string]string{"bucket": "b", "prefix": "p/"}}, func(s Sink) bool {
			return s.Name() == "gcs:b/p/" && s.(*gcp.Bucket).Endpoint == "https://storage.googleapis.com"
		}},
		"Google by a private endpoint": {node.SnapshotSink{Type: "gcs", Options: map[string]string{"bucket": "b", "endpoint": "https://storage-vault.p.googleapis.com/"}},
			func(s Sink) bool {
				return s.(*gcp.Bucket).Endpoint == "https://storage-vault.p.googleapis.com"
			}},
		"Azure": {node.SnapshotSink{Type: "azblob", Options: map[string]string{"account": "acct", "container": "c", "prefix": "p/", "endpoint_suffix": "blob.core.windows.net"}},
			func(s Sink) bool {
				return s.Name() == "azblob:acct/c/p/" && s.(*azure.Bucket).Client.URL() == "https://acct.blob.core.windows.net/c"
			}},
		"Azure in another cloud": {node.SnapshotSink{Type: "azblob", Options: map[string]string{"account": "acct", "container": "c", "endpoint_suffix": "blob.core.windows.net", "endpoint": "https://acct.blob.example.net"}},
			func(s Sink) bool {
				return s.(*azure.Bucket).Client.URL() == "https://acct.blob.example.net/c"
			}},
	} {
		if s, err := OpenSink(c.sink, references, nil); err != nil || !c.want(s) {
			t.Errorf("%s: %+v, %v", name, s, err)
		}
	}
	if _, err := OpenSink(node.SnapshotSink{Type: "tape"}, references, nil); err == nil {
		t.Error("an unsupported sink is opened")
	}
}

// Keys come from where node.hcl says, a line's end is none of them, and no error repeats one.
func TestS3Keys(t *testing.T) {
	d := t.TempDir()
	for name, content := range map[string]string{"access": "AKID\n", "secret": "s3cr3t\n"} {
		if err := os.WriteFile(filepath.Join(d, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	sink := node.SnapshotSink{Type: "s3", References: map[string]node.Reference{"access_key": node.Reference("file:" + d + "/access"), "secret_key": node.Reference("file:" + d + "/secret")}}
	keys := func() (sdk.Credentials, error) {
		s, err := OpenSink(sink, reference.Reader{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return s.(*aws.Bucket).Client.Options().Credentials.Retrieve(t.Context())
	}
	if k, err := keys(); err != nil || k.AccessKeyID != "AKID" || k.SecretAccessKey != "s3cr3t" || k.SessionToken != "" || !k.CanExpire {
		t.Errorf("key %q, %v", k.AccessKeyID, err)
	}
	sink.References["session_token"] = node.Reference("file:" + d + "/absent")
	if _, err := keys(); err == nil || strings.Contains(hints.Render(err), "s3cr3t") {
		t.Errorf("got %v", err)
	}
}
