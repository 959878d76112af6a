package redfish

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/stmcginnis/gofish/schemas"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// account is one combination of BMC, user and password.
type account struct {
	sync.Mutex       // held during a login
	refusal    error // once set, the password is not sent again
}

// accounts are shared by the whole process. The machines of one chassis have one account, and a single failed login for
// each of them would lock it.
var accounts sync.Map

func accountOf(host string, config Config) *account {
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", host, config.Username, config.Password.Reveal()))
	shared, _ := accounts.LoadOrStore(key, &account{})
	return shared.(*account)
}

// mostDoubtfulLogins is below the three failures after which strict BMCs lock an account.
const mostDoubtfulLogins = 2

// login waits for a busy BMC. Any other passing error may have counted as a failed login.
func (s *session) login(ctx context.Context) (err error) {
	s.account.Lock()
	defer s.account.Unlock()
	if s.account.refusal != nil {
		return s.account.refusal
	}
	for range wait.Every(s.config.Patience / 12).Times(mostDoubtfulLogins).Attempts(ctx) {
		err = repeat(ctx, s.config.Patience, busy, func() error { return s.loginOnce(ctx) })
		if !passing(err) {
			break
		}
	}
	if passing(err) {
		err = hints.With(err, "check the password, and restart the BMC; further logins could lock the account")
	}
	neverAccepted := s.credentials == nil
	if errors.Is(err, ErrLogin) || passing(err) && neverAccepted {
		s.account.refusal = err
	}
	return err
}

// loginOnce creates a session, or falls back to basic authentication at a BMC without sessions.
func (s *session) loginOnce(ctx context.Context) error {
	// Such a BMC may answer a request for a session as it answers a wrong password.
	listsNoSessions := s.root.Systems != "" && s.root.Links.Sessions == "" && s.root.SessionService == ""
	if listsNoSessions {
		return s.useBasic(ctx)
	}
	user, password := s.config.Username, string(s.config.Password.Reveal())
	// An interrupted login would leave a session that nobody can close.
	created, err := s.send(context.WithoutCancel(ctx), http.MethodPost,
		cmp.Or(s.root.Links.Sessions.String(), "/redfish/v1/SessionService/Sessions"),
		map[string]string{"UserName": user, "Password": password}, nil)
	switch {
	case err == nil && created.header.Get("X-Auth-Token") != "":
		var body schemas.Link
		_ = created.decode(&body) // needed only if there is no Location
		s.credentials = map[string]string{"X-Auth-Token": created.header.Get("X-Auth-Token")}
		s.location = cmp.Or(created.header.Get("Location"), body.String())
		return nil
	case err == nil || errors.Is(err, ErrUnsupported):
		return s.useBasic(ctx)
	case unexplained(err, http.StatusBadRequest) && !passing(err):
		return hints.With(fmt.Errorf("%w: %w", ErrLogin, err), checkLogin)
	}
	return err
}

func (s *session) useBasic(ctx context.Context) error {
	pair := s.config.Username + ":" + string(s.config.Password.Reveal())
	basic := map[string]string{"Authorization": "Basic " + base64.StdEncoding.EncodeToString([]byte(pair))}
	protected := cmp.Or(s.root.Systems.String(), schemas.DefaultServiceRoot)
	if _, err := s.send(ctx, http.MethodGet, protected, nil, basic); err != nil {
		return err
	}
	s.credentials = basic
	s.location = ""
	return nil
}

// close logs out. BMCs allow only a few sessions, and keep an abandoned one for up to half an hour.
func (s *session) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	credentials := s.credentials
	if s.credentials = nil; credentials == nil || s.location == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	err := repeat(ctx, s.config.Patience, busyOrPassing, func() error {
		_, err := s.send(ctx, http.MethodDelete, s.location, nil, credentials)
		return err
	})
	if refused(err, http.StatusUnauthorized, http.StatusNotFound) {
		return nil // the session has expired
	}
	return err
}
