package agent

import (
	"context"
	"crypto/x509"
	"fmt"
	"log/slog"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// SnapshotSource returns a client for this node's server with a token that may only take snapshots. The token comes from a login with the
// node's certificate, in a role of its own, or from the reference in node.hcl.
func SnapshotSource(ctx context.Context, id node.Identity, addr, credentials string, references reference.Reader, log *slog.Logger) (*cluster.Source, error) {
	var given reference.Secret
	var login func() *node.Auth
	if id.Auth != nil {
		auth := *id.Auth
		auth.Role = id.Snapshot.Role
		login = func() *node.Auth { return &auth }
	} else {
		var err error
		if given, err = references.Line(ctx, id.Snapshot.Token); err != nil {
			return nil, hints.With(fmt.Errorf("cannot read the token for snapshots: %w", err),
				"provide the credential, or add an auth block to node.hcl: see imagebuild help backup-permissions")
		}
	}
	m := readMaterial(credentials, log)
	certificate := certificateOf(credentials)
	return cluster.NewSource(addr, m.name, id.CA, certificate, cluster.NewSession(given, login, certificate)), nil
}

// OwnEscrow returns the escrow in this node's certificates, or the zero value.
func OwnEscrow(credentials string) certificates.Escrow {
	own, err := certificateOf(credentials)()
	if err != nil {
		return certificates.Escrow{}
	}
	chain, _ := x509.ParseCertificates(slices.Concat(own.Certificate...))
	return certificates.EscrowOf(chain...)
}

// exportSnapshots exports the result of the last run of hostcheck snapshot, if it is new.
func (a *Agent) exportSnapshots() {
	if a.Snapshots == "" {
		return
	}
	r, err := snapshot.ReadResult(a.Snapshots)
	if err != nil {
		a.Log.Warn("cannot read the result of the last snapshot", "error", err)
		return
	}
	if r == nil || r.At.Equal(a.snapshotsAt) {
		return
	}
	a.snapshotsAt = r.At
	shown := telemetry.Snapshots{At: r.At, Active: r.Active, Failed: r.Error != "", Seconds: r.Seconds}
	for _, s := range r.Sinks {
		var ignored map[string]int
		if i := s.Ignored; i != nil {
			ignored = map[string]int{"other_cluster": i.OtherCluster, "other_lineage": i.OtherLineage, "unverified": i.Unverified, "wrong_date": i.WrongDate}
		}
		shown.Sinks = append(shown.Sinks, telemetry.SnapshotsOf{
			Sink: s.Sink, Archive: s.Archive, Seal: s.Seal, KeyID: s.KeyID, Taken: s.Taken, Verified: s.Verified, Bytes: s.Bytes,
			Failed: s.Error != "", Restored: s.Restored, RestoreFailed: s.RestoreError != "", Ignored: ignored,
		})
	}
	a.Exporter.SetSnapshots(shown)
}
