package snapshot

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/base/httpclient"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// OpenSinks returns the sinks of the blocks in node.hcl. It sends no request.
func OpenSinks(blocks []node.SnapshotSink, references reference.Reader, metadata cloud.Metadata) ([]Sink, error) {
	var sinks []Sink
	for _, s := range blocks {
		sink, err := OpenSink(s, references, metadata)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.Name(), err)
		}
		sinks = append(sinks, sink)
	}
	return sinks, nil
}

// OpenSink returns the sink of one block. It sends no request.
func OpenSink(s node.SnapshotSink, references reference.Reader, metadata cloud.Metadata) (Sink, error) {
	if s.Type == "file" {
		files := File{Directory: s.Options["directory"]}
		if s.Options["make_room"] == "true" {
			return nodeDirectory{files, spareRoom}, nil
		}
		return files, nil
	}
	store := all.Providers().ObjectStores().Find(s.Type)
	if store == nil {
		return nil, errors.New("unsupported type of sink")
	}
	return store.Open(cloud.Instance{Metadata: metadata, HTTP: storeClient(references)}, cloud.BucketConfig{
		Name: s.Name(), Options: s.AllOptions(),
		Secret: func(ctx context.Context, key string) (string, error) {
			value, err := references.Line(ctx, s.References[key])
			if err != nil {
				return "", err
			}
			return string(value.Reveal()), nil
		},
	})
}

// sinkTime bounds the wait for a response, including the upload of a part of 8 MiB.
const sinkTime = 5 * time.Minute

// storeClient trusts the CA certificates of the image and of the cluster, and follows no redirect.
func storeClient(references reference.Reader) *http.Client {
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: references.RootCAs, Certificates: references.Certificate}
	client := httpclient.New(config, sinkTime, 1)
	client.Timeout = 0 // a large archive takes long to read back; the unit has a timeout
	client.Transport.(*http.Transport).ResponseHeaderTimeout = sinkTime
	return client
}
