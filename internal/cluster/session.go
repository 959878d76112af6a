package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/vault"
)

// ErrNoToken is the error of a node without a token and without a login.
var ErrNoToken = errors.New("there is no agent token: neither the credential " + node.CredentialToken + " nor an auth block in node.hcl")

// deniedLoginError is the error of a login that the cluster does not allow, so that waiting is of no use.
type deniedLoginError struct{ error }

func (e deniedLoginError) Unwrap() error { return e.error }

// refusedAddressError is the error of a login whose role is bound to other addresses. See [Joiner.BindLogins].
type refusedAddressError struct{ error }

func (e refusedAddressError) ErrorHint() string { return hints.Of(e.error) }

// Session is the agent's token: a credential, or the result of a login with the node's TLS certificate. It
// is renewed in time, and replaced by a new login when renewal fails. It is safe for concurrent use.
type Session struct {
	// Now is the clock, which may be replaced before the first use.
	Now func() time.Time
	// Given returns the token of a node without a login. It may be replaced before the first use too.
	Given func() reference.Secret
	// Quiet is [QuietWatch.Unchanged], if it is set before the first use.
	Quiet func(asked time.Time) bool

	auth        func() *node.Auth
	certificate func() (*tls.Certificate, error)

	mu    sync.Mutex
	token reference.Secret
	renew time.Time     // zero: never
	ends  time.Time     // zero: unknown
	wait  time.Time     // no login before
	last  error         // of the last login
	ttl   time.Duration // of the token when it was last renewed
	// refused is since when the server has refused every login or renewal; zero: it has not refused the last one.
	refused time.Time
	// elsewhere is nil until it is needed.
	elsewhere *Session
}

const (
	// loginInterval is between failed logins, each of which is in the audit log.
	loginInterval = 30 * time.Second
	// loginPace is between attempts of one login during an election.
	loginPace = 200 * time.Millisecond
	// renewalMargin is how long before its end the token of a login is renewed.
	renewalMargin = 15 * time.Minute
	// renewInterval is between failed renewals.
	renewInterval = time.Minute
	// longestInterval is between logins or renewals that the server has been refusing for a long time.
	longestInterval = 5 * time.Minute
	// notRenewableInterval is between renewals of a token that is not renewable: a login may have been reconfigured since.
	notRenewableInterval = 24 * time.Hour
)

// NewSession returns the session of a node. login and certificate are called at each login: node.hcl may not be read
// yet when the agent starts, and the certificate may have been renewed since. If login returns nil, the token given is used.
func NewSession(given reference.Secret, login func() *node.Auth, certificate func() (*tls.Certificate, error)) *Session {
	if login == nil {
		login = func() *node.Auth { return nil }
	}
	return &Session{Now: time.Now, Given: func() reference.Secret { return given }, auth: login, certificate: certificate}
}

// forOtherClusters returns a second session with the same login, so that a cluster which may be foreign neither sees nor replaces
// this one's token.
func (s *Session) forOtherClusters() *Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.elsewhere == nil {
		s.elsewhere = NewSession(reference.Secret{}, s.auth, s.certificate)
	}
	return s.elsewhere
}

// Possible reports whether there is a token or a login.
func (s *Session) Possible() bool {
	return s != nil && (s.auth() != nil || len(s.Given().Reveal()) > 0)
}

// Unchanged reports whether an answer that the server gave at a time is known to hold, so that the question need not be repeated.
func (s *Session) Unchanged(asked time.Time) bool {
	return s != nil && s.Quiet != nil && s.Quiet(asked)
}

// LogsIn reports whether the token comes from a login, which needs a connection with the node's certificate.
func (s *Session) LogsIn() bool { return s != nil && s.auth() != nil }

// HasToken reports whether there is one now.
func (s *Session) HasToken() bool { return len(s.Reveal()) > 0 }

// Reveal returns the token; empty while there is none.
func (s *Session) Reveal() []byte {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current().Reveal()
}

// current is the token of the login, or the one that was given where there is no login.
func (s *Session) current() reference.Secret {
	if s.auth() == nil {
		return s.Given()
	}
	return s.token
}

// Keep logs in, or renews the token when that is due. Any unsealed member can do it.
func (s *Session) Keep(ctx context.Context, client *vault.Client) error {
	if !s.Possible() {
		return ErrNoToken
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Now()
	auth := s.auth()
	if auth != nil && (len(s.token.Reveal()) == 0 || !s.ends.IsZero() && now.After(s.ends)) {
		return s.login(ctx, client, *auth)
	}
	if now.Before(s.renew) {
		return nil
	}
	before := s.ttl
	err := s.renewSelf(ctx, client)
	if err == nil && auth != nil && s.ttl < before*9/10 { // it is near its maximum TTL, and would expire between two calls
		return s.login(ctx, client, *auth)
	}
	// The token was revoked, the cluster was restored, or the role's policies or the node's key have changed.
	if auth != nil && isRefusal(err) {
		if vault.StatusCode(err) == http.StatusForbidden {
			s.token = reference.Secret{}
		}
		return s.login(ctx, client, *auth)
	}
	return err
}

// RenewSoon has the next Keep renew the token, after the server has refused a request with it. Keep logs in if that is refused too.
func (s *Session) RenewSoon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.refused.IsZero() {
		s.renew = time.Time{}
	}
}

// logInSoon ends the pause after a failed login.
func (s *Session) logInSoon() {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wait = time.Time{}
}

// renewIfRefused is RenewSoon if the result of a request with the token is a refusal.
func (s *Session) renewIfRefused(result error) {
	if s != nil && vault.StatusCode(result) == http.StatusForbidden {
		s.RenewSoon()
	}
}

// retryAt returns when to repeat a login or a renewal that has failed. Only refusals slow that down: they are in the audit log, and last until
// somebody changes something.
func (s *Session) retryAt(err error, usual time.Duration) time.Time {
	now := s.Now()
	if !isRefusal(err) {
		return now.Add(usual)
	}
	if s.refused.IsZero() {
		s.refused = now
	}
	return now.Add(patience(now.Sub(s.refused), usual, longestInterval))
}

// isRefusal reports whether a login or a renewal has reached the active node, and failed there.
func isRefusal(err error) bool { return vault.StatusCode(err) != 0 && !vault.NotForwarded(err) }

// patience returns the interval between audited requests for something that has not happened for some time: a quarter of that time, within bounds.
func patience(waited, least, most time.Duration) time.Duration {
	return min(max(waited/4, least), most)
}

func (s *Session) login(ctx context.Context, client *vault.Client, auth node.Auth) error {
	now := s.Now()
	if now.Before(s.wait) {
		return s.last
	}
	s.wait = now.Add(loginInterval)
	s.last = s.tryLogin(ctx, client, auth)
	switch {
	case s.last == nil:
		s.wait = time.Time{}
	case errors.Is(ctx.Err(), context.Canceled): // The caller has given up, which says nothing about the next login.
		s.wait = time.Time{}
		return context.Cause(ctx)
	}
	return s.last
}

func (s *Session) tryLogin(ctx context.Context, client *vault.Client, auth node.Auth) error {
	mount := strings.Trim(auth.Mount, "/")
	var response authResponse
	err := forwarded(ctx, loginPace, func(ctx context.Context) error {
		return client.Write(ctx, "auth/"+mount+"/login", nil, map[string]string{"name": auth.Role}, &response)
	})
	if err != nil {
		s.wait = s.retryAt(err, loginInterval)
		failure := fmt.Errorf("cannot log in by certificate at auth/%s as %s: %s", mount, auth.Role, vault.Reason(err))
		switch vault.StatusCode(err) {
		case 0:
			return hints.With(failure, "check that the server runs, and that its machine is not overloaded")
		case http.StatusForbidden:
			return hints.With(deniedLoginError{refusedAddressError{failure}},
				"if this machine belongs to the cluster, add its address to the members' join block or cluster_peers: see imagebuild help node-logins")
		case http.StatusBadRequest:
			failure = deniedLoginError{failure}
		}
		return hints.With(failure, "the role has to exist, with the CA and the names of this node's certificate: see imagebuild help login-roles")
	}
	if response.Auth.Token == "" {
		return fmt.Errorf("cannot log in by certificate at auth/%s: the response has no token", mount)
	}
	s.token = reference.NewSecret([]byte(response.Auth.Token))
	s.setTTL(response)
	return nil
}

// authResponse is that of a login and of a renewal.
type authResponse struct {
	Auth struct {
		Token     string `json:"client_token"`
		Seconds   int64  `json:"lease_duration"`
		Renewable bool   `json:"renewable"`
	} `json:"auth"`
}

func (s *Session) setTTL(a authResponse) {
	ttl := time.Duration(a.Auth.Seconds) * time.Second
	now := s.Now()
	s.ttl, s.refused = ttl, time.Time{}
	s.ends, s.renew = time.Time{}, now.Add(notRenewableInterval)
	if ttl > 0 {
		s.ends = now.Add(ttl)
		if a.Auth.Renewable {
			s.renew = now.Add(s.renewAfter(ttl))
		}
	}
}

// renewAfter leaves a given token more time, because only an admin can replace it once it has expired.
func (s *Session) renewAfter(ttl time.Duration) time.Duration {
	if s.auth() == nil {
		return ttl / 3
	}
	return max(ttl/3, ttl-renewalMargin)
}

func (s *Session) renewSelf(ctx context.Context, client *vault.Client) error {
	var response authResponse
	if err := client.Write(ctx, "auth/token/renew-self", s.current().Reveal(), map[string]string{}, &response); err != nil {
		s.renew = s.retryAt(err, renewInterval)
		return fmt.Errorf("cannot renew the agent's token: %w", err)
	}
	s.setTTL(response)
	return nil
}
