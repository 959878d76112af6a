package bmc

import (
	"crypto/rand"
	"crypto/subtle"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"
)

const (
	sessionsPath = root + "/SessionService/Sessions"

	mostSessions   = 8
	sessionTimeout = 30 * time.Minute
	mostFailures   = 3
	lockout        = time.Minute
)

type session struct {
	token string
	used  time.Time
}

// Sessions returns the number of open sessions.
func (s *Server) Sessions() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.sessions)
}

// RefusedLogins returns the number of logins that have failed.
func (s *Server) RefusedLogins() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refusedLogins
}

func (s *Server) addSessions(all map[string]endpoint) {
	maps.DeleteFunc(s.sessions, func(_ string, v *session) bool { return time.Since(v.used) > sessionTimeout })
	all[root+"/SessionService"] = endpoint{document: resource(root+"/SessionService", "SessionService.v1_1_8", "Sessions",
		object{"ServiceEnabled": true, "SessionTimeout": sessionTimeout.Seconds(), "Sessions": link(sessionsPath)})}
	all[sessionsPath] = endpoint{collection(sessionsPath, "Session", slices.Sorted(maps.Keys(s.sessions))...),
		map[string]change{http.MethodPost: s.login}}
	for id := range s.sessions {
		logout := func(http.ResponseWriter, *http.Request) *problem { delete(s.sessions, id); return nil }
		all[sessionsPath+"/"+id] = endpoint{sessionDocument(id), map[string]change{http.MethodDelete: logout}}
	}
}

func addAccounts(all map[string]endpoint) {
	const service = root + "/AccountService"
	const accounts = service + "/Accounts"
	all[root].document["AccountService"] = link(service)
	all[service] = endpoint{document: resource(service, "AccountService.v1_10_0", "Accounts", object{"Accounts": link(accounts)})}
	all[accounts] = endpoint{document: collection(accounts, "ManagerAccount", "1")}
	all[accounts+"/1"] = endpoint{document: resource(accounts+"/1", "ManagerAccount.v1_3_0", "Account",
		object{"UserName": Username, "RoleId": "Administrator"})}
}

func sessionDocument(id string) object {
	return resource(sessionsPath+"/"+id, "Session.v1_3_0", "Session", object{"UserName": Username})
}

func (s *Server) login(w http.ResponseWriter, r *http.Request) *problem {
	var request struct{ UserName, Password string }
	if p := decode(r, &request); p != nil {
		return p
	}
	if p := s.checkPassword(request.UserName, request.Password); p != nil {
		return p
	}
	if len(s.sessions) >= mostSessions {
		return &problem{http.StatusServiceUnavailable, "SessionLimitExceeded", "Too many sessions are open."}
	}
	s.lastSession++
	id := strconv.Itoa(s.lastSession)
	s.sessions[id] = &session{rand.Text(), time.Now()}
	w.Header().Set("X-Auth-Token", s.sessions[id].token)
	w.Header().Set("Location", sessionsPath+"/"+id)
	write(w, http.StatusCreated, sessionDocument(id))
	return nil
}

func (s *Server) authenticate(r *http.Request) *problem {
	if user, password, ok := r.BasicAuth(); ok {
		return s.checkPassword(user, password)
	}
	for _, v := range s.sessions {
		if equal(v.token, r.Header.Get("X-Auth-Token")) && time.Since(v.used) <= sessionTimeout {
			v.used = time.Now()
			return nil
		}
	}
	return &problem{http.StatusUnauthorized, "NoValidSession", "The request belongs to no session."}
}

func (s *Server) checkPassword(user, password string) *problem {
	locked := s.failures >= mostFailures && time.Since(s.lastFailure) < lockout
	if !locked && user == Username && equal(password, s.Password) {
		s.failures = 0
		return nil
	}
	s.refusedLogins++
	if !locked {
		s.failures, s.lastFailure = s.failures+1, time.Now()
	}
	return &problem{http.StatusUnauthorized, "ResourceAtUriUnauthorized", "The login is wrong, or the account is locked."}
}

func equal(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }
