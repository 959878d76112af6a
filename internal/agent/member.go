package agent

import (
	"context"
	"crypto/x509"
	"log/slog"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/cluster"
)

// Member is the local server's API, as the agent uses it with its token.
type Member interface {
	// HasToken reports whether a token is configured.
	HasToken() bool
	// Unsealed returns an error while the server is sealed or unavailable.
	Unsealed(ctx context.Context) error
	// Keep logs in if there is no token, and renews it when needed.
	Keep(ctx context.Context) error
}

// member is the Member of a node.
type member struct {
	api     *host.API
	session *cluster.Session
	keeper  *cluster.TokenRenewer
}

// NewMember returns the API client for the checks of stage member, and the Member that keeps its token valid. Both trust the CA
// certificates of the node.
func NewMember(credentials, addr string, session *cluster.Session, log *slog.Logger) (*host.API, Member) {
	m := readMaterial(credentials, log)
	cas := m.cas
	if cas == nil {
		cas = x509.NewCertPool()
	}
	keeper := session.TokenRenewer(addr, m.name, cas)
	api := host.NewAPI(host.APIOptions{Address: addr, Authorities: cas, ServerName: m.name, Token: session,
		Sparing: true, Refused: session.RenewSoon, Unchanged: session.Unchanged, Now: session.Now})
	return api, &member{api, session, keeper}
}

func (m *member) HasToken() bool                     { return m.session.Possible() }
func (m *member) Unsealed(ctx context.Context) error { return m.api.Unsealed(ctx) }
func (m *member) Keep(ctx context.Context) error     { return m.keeper.Keep(ctx) }

// memberTimeout bounds the requests of stage.
const memberTimeout = 5 * time.Second

// stage returns the stage to verify while the server runs: member if it is unsealed and there is a token, which is renewed on the way,
// otherwise run.
func (a *Agent) stage(ctx context.Context) control.Stage {
	if a.Member == nil || !a.Member.HasToken() {
		return control.StageRun
	}
	limited, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	if err := a.Member.Unsealed(limited); err != nil {
		return control.StageRun
	}
	if err := a.Member.Keep(limited); err != nil {
		if a.tokenError.changed(err.Error()) {
			a.Log.WarnContext(ctx, "cannot renew the agent's token", "error", err)
		}
	} else {
		a.tokenError.changed("")
	}
	return control.StageMember
}
