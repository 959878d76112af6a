package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/base/httpclient"
	"github.com/strongroom/strongroom/internal/cloud/google"
	"github.com/strongroom/strongroom/internal/cloud/identity"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
)

func snapshotCommand() *cobra.Command {
	var now bool
	cmd := &cobra.Command{
		Use:   "snapshot",
		Short: "Back up the cluster with a Raft snapshot",
		Long: `snapshot takes a Raft snapshot if one is due, verifies it, encrypts it, writes it to the sinks of the snapshot
block in node.hcl, and reads it back from each. Then it deletes those of this cluster's archives that the
retention rules no longer keep. Only the active node takes snapshots; on other nodes it does nothing. It
aborts a snapshot for which a step-down or a seal is waiting.

systemd runs it about every 15 minutes, by hostcheck-snapshot.timer.

docs/backup.md documents the block, the permissions that it needs, and how to restore.`,
		Example: `  hostcheck snapshot               # what hostcheck-snapshot.timer runs
  hostcheck snapshot --now         # take one now, for example before an upgrade`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := takeSnapshot(cmd.Context(), now); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&now, "now", false, "take a snapshot for every sink, even if none is due")
	return cmd
}

func takeSnapshot(ctx context.Context, now bool) error {
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	id, err := agent.ReadIdentity(node.IdentityPath)
	if err != nil {
		return err
	}
	if id.Snapshot == nil {
		fmt.Println("node.hcl has no snapshot block: no backup is taken")
		return nil
	}
	result, err := runSnapshot(ctx, id, now, log)
	if err != nil && len(result.Sinks) == 0 {
		result.Error = err.Error()
	}
	if result.At.IsZero() {
		result.At = time.Now().UTC()
	}
	printSnapshot(os.Stdout, result)
	return errors.Join(err, snapshot.WriteResult(snapshot.ResultPath, result))
}

func runSnapshot(ctx context.Context, id node.Identity, now bool, log *slog.Logger) (snapshot.Result, error) {
	own := thisNode(log)
	credentials := os.Getenv("CREDENTIALS_DIRECTORY")
	metadata := own.metadata(log)
	references := agent.ReferenceReader(id, credentials)
	references.Secret = secretStores(metadata).Read
	source, err := agent.SnapshotSource(ctx, id, "https://127.0.0.1:"+own.apiPort, credentials, references, log)
	if err != nil {
		return snapshot.Result{}, err
	}
	c := id.Snapshot
	taker := snapshot.Taker{Options: snapshot.Options{
		Source: source, Recipients: c.Recipients, Every: c.Every,
		Retention:   snapshot.Retention{For: c.KeepFor, Least: c.KeepLeast, Most: c.KeepMost},
		ClusterName: id.ClusterName, NodeID: id.NodeID, Server: own.server.ID, Now: time.Now, Log: log,
	}}
	taker.Progress = func(r snapshot.Result) {
		if err := snapshot.WriteResult(snapshot.ResultPath, r); err != nil {
			log.Warn("cannot write the result so far", "error", err)
		}
	}
	if taker.Sinks, err = openSinks(c.Sinks, references, metadata); err != nil {
		return snapshot.Result{}, err
	}
	return taker.Run(ctx, now)
}

func openSinks(blocks []node.SnapshotSink, references node.Reader, metadata identity.Metadata) ([]snapshot.Sink, error) {
	var sinks []snapshot.Sink
	for _, s := range blocks {
		sink, err := openSink(s, references, metadata)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.Name(), err)
		}
		sinks = append(sinks, sink)
	}
	return sinks, nil
}

// openSink makes the client of a sink block. It sends no request.
func openSink(s node.SnapshotSink, references node.Reader, metadata identity.Metadata) (snapshot.Sink, error) {
	o := s.Options
	switch s.Type {
	case "file":
		return snapshot.File{Directory: o["directory"]}, nil
	case "s3":
		return &snapshot.S3{SinkName: s.Name(), Client: s3Client(s, references, metadata), Bucket: o["bucket"], Prefix: o["prefix"], StorageClass: types.StorageClass(o["storage_class"])}, nil
	case "gcs":
		return &snapshot.GCS{SinkName: s.Name(), Client: google.NewClient(storeClient(references), identity.Google(metadata), gcsRetries),
			Endpoint: strings.TrimSuffix(cmp.Or(o["endpoint"], "https://storage.googleapis.com"), "/"), Bucket: o["bucket"], Prefix: o["prefix"]}, nil
	case "azblob":
		service := cmp.Or(strings.TrimSuffix(o["endpoint"], "/"), "https://"+o["account"]+"."+o["endpoint_suffix"])
		client, err := container.NewClient(service+"/"+o["container"], identity.Azure(metadata, o["client_id"]),
			&container.ClientOptions{ClientOptions: azcore.ClientOptions{Transport: storeClient(references)}})
		return &snapshot.AzureBlob{SinkName: s.Name(), Client: client, Prefix: o["prefix"]}, err
	}
	return nil, errors.New("unsupported type of sink")
}

// s3Client addresses the buckets of a custom endpoint by path, since few have a certificate for bucket names.
func s3Client(s node.SnapshotSink, references node.Reader, metadata identity.Metadata) *s3.Client {
	o := s3.Options{Region: s.Options["region"], HTTPClient: storeClient(references), UsePathStyle: s.Options["path_style"] == "true"}
	if endpoint := s.Options["endpoint"]; endpoint != "" {
		o.BaseEndpoint, o.UsePathStyle = &endpoint, s.Options["path_style"] != "false"
	}
	if s.References["access_key"] == "" {
		o.Credentials = identity.AWS(metadata)
	} else {
		o.Credentials = aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) { return readKeys(ctx, s, references) }))
	}
	return snapshot.NewS3Client(o)
}

// storeClient trusts the CA certificates of the image and of the cluster, and follows no redirect.
func storeClient(references node.Reader) *http.Client {
	client := httpclient.New(&tls.Config{MinVersion: tls.VersionTLS12, RootCAs: references.RootCAs, Certificates: references.Certificate}, sinkTime, 1)
	client.Timeout = 0 // a large archive takes long to read back; the unit has a timeout
	client.Transport.(*http.Transport).ResponseHeaderTimeout = sinkTime
	return client
}

// sinkTime bounds the wait for a response, including the upload of a part of 8 MiB.
const sinkTime = 5 * time.Minute

// gcsRetries take up to 15 s together.
const gcsRetries = 4

// keysTTL is how long the keys of a sink are used before they are read again.
const keysTTL = time.Minute

// readKeys reads the keys that the sink block refers to.
func readKeys(ctx context.Context, s node.SnapshotSink, references node.Reader) (aws.Credentials, error) {
	keys := aws.Credentials{CanExpire: true, Expires: time.Now().Add(keysTTL)}
	for name, to := range map[string]*string{"access_key": &keys.AccessKeyID, "secret_key": &keys.SecretAccessKey, "session_token": &keys.SessionToken} {
		if s.References[name] == "" {
			continue
		}
		value, err := references.Line(ctx, s.References[name])
		if err != nil {
			return aws.Credentials{}, fmt.Errorf("%s: %w", name, err)
		}
		*to = string(value.Reveal())
	}
	return keys, nil
}

func printSnapshot(out io.Writer, r snapshot.Result) {
	if !r.Active {
		if r.Error == "" {
			fmt.Fprintln(out, "this node is not the active node: nothing to do")
		}
		return
	}
	for _, s := range r.Sinks {
		switch {
		case s.Error != "":
			fmt.Fprintf(out, "%s: NOT BACKED UP: %s\n", s.Sink, s.Error)
		case s.Stored:
			fmt.Fprintf(out, "%s: %s, %d bytes, verified and read back\n", s.Sink, s.Archive, s.Bytes)
		default:
			fmt.Fprintf(out, "%s: no snapshot due, the last one is %s\n", s.Sink, s.Archive)
		}
		if i := s.Ignored; i != nil && *i != (snapshot.Ignored{}) {
			fmt.Fprintf(out, "%s: archives that are left alone: %d of other clusters, %d unverified, %d with a wrong date\n", s.Sink, i.OtherCluster, i.Unverified, i.WrongDate)
		}
		if s.Removed > 0 {
			fmt.Fprintf(out, "%s: deleted %d expired files\n", s.Sink, s.Removed)
		}
	}
}
