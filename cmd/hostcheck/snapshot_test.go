package main

import (
	"context"
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
)

func TestOpenSink(t *testing.T) {
	references := node.Reader{RootCAs: x509.NewCertPool()}
	for name, c := range map[string]struct {
		sink node.SnapshotSink
		want func(snapshot.Sink) bool
	}{
		"a directory": {node.SnapshotSink{Type: "file", Options: map[string]string{"directory": "/x"}},
			func(s snapshot.Sink) bool { return s == snapshot.File{Directory: "/x"} }},
		"S3": {node.SnapshotSink{Type: "s3", Options: map[string]string{"bucket": "b", "region": "eu-central-1"}}, func(s snapshot.Sink) bool {
			o := s.(*snapshot.S3).Client.Options()
			return s.Name() == "s3:b/" && o.Region == "eu-central-1" && o.BaseEndpoint == nil && !o.UsePathStyle
		}},
		"S3 by a VPC endpoint": {node.SnapshotSink{Type: "s3", Options: map[string]string{"bucket": "b", "region": "eu-central-1", "endpoint": "https://bucket.vpce-1a2b.s3.eu-central-1.vpce.amazonaws.com"}},
			func(s snapshot.Sink) bool {
				o := s.(*snapshot.S3).Client.Options()
				return *o.BaseEndpoint == "https://bucket.vpce-1a2b.s3.eu-central-1.vpce.amazonaws.com" && o.UsePathStyle
			}},
		"a compatible store, by host": {node.SnapshotSink{Type: "s3", Options: map[string]string{"bucket": "b", "endpoint": "https://s3.example.net", "path_style": "false"}},
			func(s snapshot.Sink) bool { return !s.(*snapshot.S3).Client.Options().UsePathStyle }},
		"Google": {node.SnapshotSink{Type: "gcs", Options: map[string]string{"bucket": "b", "prefix": "p/"}}, func(s snapshot.Sink) bool {
			return s.Name() == "gcs:b/p/" && s.(*snapshot.GCS).Endpoint == "https://storage.googleapis.com"
		}},
		"Google by a private endpoint": {node.SnapshotSink{Type: "gcs", Options: map[string]string{"bucket": "b", "endpoint": "https://storage-vault.p.googleapis.com/"}},
			func(s snapshot.Sink) bool {
				return s.(*snapshot.GCS).Endpoint == "https://storage-vault.p.googleapis.com"
			}},
		"Azure": {node.SnapshotSink{Type: "azblob", Options: map[string]string{"account": "acct", "container": "c", "prefix": "p/", "endpoint_suffix": "blob.core.windows.net"}},
			func(s snapshot.Sink) bool {
				return s.Name() == "azblob:acct/c/p/" && s.(*snapshot.AzureBlob).Client.URL() == "https://acct.blob.core.windows.net/c"
			}},
		"Azure in another cloud": {node.SnapshotSink{Type: "azblob", Options: map[string]string{"account": "acct", "container": "c", "endpoint_suffix": "blob.core.windows.net", "endpoint": "https://acct.blob.example.net"}},
			func(s snapshot.Sink) bool {
				return s.(*snapshot.AzureBlob).Client.URL() == "https://acct.blob.example.net/c"
			}},
	} {
		if s, err := openSink(c.sink, references, nil); err != nil || !c.want(s) {
			t.Errorf("%s: %+v, %v", name, s, err)
		}
	}
	if _, err := openSink(node.SnapshotSink{Type: "tape"}, references, nil); err == nil {
		t.Error("an unsupported sink is opened")
	}
}

// The first start's lock lies in any store that knows a condition, and in no directory.
func TestOpenLockStore(t *testing.T) {
	references := node.Reader{RootCAs: x509.NewCertPool()}
	for _, sink := range []node.SnapshotSink{
		{Type: "s3", Options: map[string]string{"bucket": "b", "region": "eu-central-1"}}, {Type: "gcs", Options: map[string]string{"bucket": "b"}},
		{Type: "azblob", Options: map[string]string{"account": "acct", "container": "c", "endpoint_suffix": "blob.core.windows.net"}},
	} {
		if s, err := openLockStore(sink, references, nil); err != nil || s.Name() == "" {
			t.Errorf("%s: %v", sink.Type, err)
		}
	}
	for _, kind := range []string{"file", "tape"} {
		if _, err := openLockStore(node.SnapshotSink{Type: kind}, references, nil); err == nil || !strings.HasPrefix(err.Error(), "lock_store: ") {
			t.Errorf("%s: %v", kind, err)
		}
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
	if k, err := readKeys(t.Context(), sink, node.Reader{}); err != nil || k.AccessKeyID != "AKID" || k.SecretAccessKey != "s3cr3t" || k.SessionToken != "" || !k.CanExpire {
		t.Errorf("key %q, %v", k.AccessKeyID, err)
	}
	sink.References["session_token"] = node.Reference("file:" + d + "/absent")
	if _, err := readKeys(t.Context(), sink, node.Reader{}); err == nil || strings.Contains(err.Error(), "s3cr3t") {
		t.Errorf("got %v", err)
	}
}

func TestSnapshotExitCodes(t *testing.T) {
	// This machine has no /run/hostcheck/node.json.
	if err := takeSnapshot(context.Background(), false); err == nil {
		t.Error("a node that was never configured is backed up")
	}
	// A sink that cannot be opened is told before a server is asked.
	_, err := runSnapshot(t.Context(), node.Identity{Snapshot: &node.Snapshot{Token: "file:/absent", Sinks: []node.SnapshotSink{{Type: "tape"}}}}, true, slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), "cannot read the token for snapshots") {
		t.Errorf("got %v", err)
	}
}

func TestPrintSnapshot(t *testing.T) {
	at := time.Date(2026, 11, 22, 20, 0, 0, 0, time.UTC)
	for want, r := range map[string]snapshot.Result{
		"this node is not the active node":          {At: at},
		"file:/x: a, 7 bytes, verified":             {At: at, Active: true, Began: at, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Archive: "a", Bytes: 7, Taken: at, Stored: true}}},
		"no snapshot due, the last one is a\n":      {At: at, Active: true, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Archive: "a", Taken: at}}},
		"file:/x: NOT BACKED UP: disk full":         {At: at, Active: true, Began: at, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Error: "disk full"}}},
		"7 of other clusters, 0 unverified, 1 with": {At: at, Active: true, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Ignored: &snapshot.Ignored{OtherCluster: 7, WrongDate: 1}}}},
		"deleted 2 expired files\n":                 {At: at, Active: true, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Removed: 2}}},
	} {
		var out strings.Builder
		printSnapshot(&out, r)
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q lacks %q", out.String(), want)
		}
	}
}
