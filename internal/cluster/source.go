package cluster

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault"
)

// Source is this node's server as the source of snapshots. It queries no other member: each node takes snapshots while it is active.
type Source struct {
	server  *vault.Client
	session *Session
}

// NewSource returns a source. The address is a URL on loopback, and the certificate has to be valid for name. cas is PEM.
func NewSource(address, name, cas string, certificate func() (*tls.Certificate, error), session *Session) *Source {
	return &Source{vault.New(vault.Options{Address: address, CAs: certificates.Pool([]byte(cas)), ServerName: name, Certificate: certificate,
		Timeout: changeTimeout, Connections: sourceConnections, AnyDateOnLoopback: true}), session}
}

// sourceConnections allows a download for each sink, and beside each the requests that check whether the server is waiting for it.
const sourceConnections = 64

// SourceState is the state of the server.
type SourceState struct {
	Unsealed    bool // and initialized, and a member
	Active      bool
	Since       string // start of its leadership, which tells one term from the next
	Version     string // empty: redacted
	ClusterID   string
	ClusterName string
	Seal        string // "shamir", "transit", …
}

// SourceState reads the state of the server.
func (s *Source) State(ctx context.Context) (SourceState, error) {
	own, err := readState(ctx, s.server)
	if err != nil {
		return SourceState{}, fmt.Errorf("the local server does not respond: %w", err)
	}
	out := SourceState{Unsealed: own.initialized && !own.sealed && !own.removed, Active: own.active, Since: own.activeTime,
		Version: own.version, ClusterID: own.clusterID, ClusterName: own.clusterName, Seal: own.seal}
	return out, nil
}

// Read sends a GET request with the token for snapshots.
func (s *Source) Read(ctx context.Context, path string, out any) error {
	return s.server.Read(ctx, path, s.session.Reveal(), out)
}

// Open starts a snapshot. Only its content shows whether the archive is complete: a server that fails half-way has sent status 200 before.
func (s *Source) Open(ctx context.Context) (io.ReadCloser, error) {
	const path = "sys/storage/raft/snapshot"
	const hint = "give the token a policy with read on " + path + ": see imagebuild help backup-permissions"
	if err := s.session.Keep(ctx, s.server); err != nil && !s.session.HasToken() {
		return nil, err
	}
	archive, err := s.server.Open(ctx, vault.Request{Path: path, Token: s.session.Reveal()}, 0)
	s.session.renewIfRefused(err)
	if vault.StatusCode(err) == http.StatusForbidden {
		err = hints.With(err, hint)
	}
	return archive, err
}
