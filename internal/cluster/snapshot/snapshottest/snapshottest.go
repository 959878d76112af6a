// Package snapshottest takes real backups of a server that has nothing but its keys.
package snapshottest

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Backup describes an archive of the cluster prod, whose id is "id".
type Backup struct {
	Age       time.Duration
	Recipient string
	Seal      string // empty: shamir
	SealKey   string
	Rekey     string
	Lineage   lineage.ID
}

// Write adds the archive and its manifest to a directory.
func (b Backup) Write(t testing.TB, directory string) snapshot.Manifest {
	sink := snapshot.File{Directory: directory}
	taker := snapshot.Taker{Options: snapshot.Options{
		Source: b, Sinks: []snapshot.Sink{sink}, Recipients: []string{b.Recipient}, Retention: snapshot.Retention{Least: 100},
		ClusterName: "prod", Lineage: b.Lineage,
		Server: "vault", Now: func() time.Time { return time.Now().Add(-b.Age) }, Log: slog.New(slog.DiscardHandler),
	}}
	result := must.Get(taker.Run(t.Context(), true))
	return must.Get(snapshot.ReadManifest(t.Context(), sink, result.Sinks[0].Archive))
}

// State implements [snapshot.Source].
func (Backup) State(context.Context) (cluster.SourceState, error) {
	return cluster.SourceState{Unsealed: true, Active: true, ClusterID: "id"}, nil
}

// Open implements [snapshot.Source].
func (b Backup) Open(context.Context) (io.ReadCloser, error) {
	state := slices.Concat(
		entry("core/hsm/barrier-unseal-keys", "root key "+b.Rekey),
		entry("core/keyring", "keyring"),
		entry("core/recovery-config", fmt.Sprintf(`{"nonce": %q}`, b.Rekey)),
		entry("core/recovery-key", "recovery key "+b.Rekey+b.SealKey),
		entry("core/seal-config", fmt.Sprintf(`{"type": %q, "nonce": %q}`, cmp.Or(b.Seal, "shamir"), b.Rekey)),
	)
	meta := fmt.Appendf(nil, `{"Index": 38, "Term": 3, "Size": %d}`, len(state))

	var out bytes.Buffer
	packed := gzip.NewWriter(&out)
	archive := tar.NewWriter(packed)
	add := func(name string, content []byte) {
		must.Do(archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))}))
		must.Get(archive.Write(content))
	}
	add("meta.json", meta)
	add("state.bin", state)
	add("SHA256SUMS", fmt.Appendf(nil, "%x  meta.json\n%x  state.bin\n", sha256.Sum256(meta), sha256.Sum256(state)))
	return io.NopCloser(&out), errors.Join(archive.Close(), packed.Close())
}

// entry returns the protobuf message of a storage entry.
func entry(key, value string) []byte {
	withLength := func(b []byte) []byte { return append(binary.AppendUvarint(nil, uint64(len(b))), b...) }
	return withLength(slices.Concat([]byte{1<<3 | 2}, withLength([]byte(key)), []byte{2<<3 | 2}, withLength([]byte(value))))
}
