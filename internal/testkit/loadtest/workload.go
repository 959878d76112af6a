// Package loadtest puts the load of applications on a server: reads and writes of secrets, and logins.
package loadtest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

type object = map[string]any

// Request is sent again and again.
type Request struct {
	Name         string // "read"
	Method, Path string // The path is below /v1/.
	Token        string
	Body         any // nil: none
}

// Send sends the request once.
func (r Request) Send(server servertest.Client) error {
	server.Token = r.Token
	return server.Try(r.Method, r.Path, r.Body, nil)
}

// Workload contains the requests of an application that logs in by AppRole, and keeps a password in a KV engine.
type Workload struct{ Read, Write, Login Request }

// Each returns the three requests.
func (w Workload) Each() []Request { return []Request{w.Read, w.Write, w.Login} }

// Prepare sets an application up, with a client that has a root token. The tokens of its logins last for ttl.
func Prepare(t testing.TB, root *servertest.Client, ttl time.Duration) Workload {
	t.Helper()
	root.Write(t, "sys/mounts/secret", object{"type": "kv-v2"}, nil)
	root.Write(t, "sys/policies/acl/application", object{"policy": `path "secret/data/*" { capabilities = ["create", "read", "update"] }`}, nil)
	root.Write(t, "sys/auth/approle", object{"type": "approle"}, nil)
	login := object{"role_id": "application", "secret_id": "the-secret-of-the-application"}
	const role = "auth/approle/role/application"
	root.Write(t, role, object{"role_id": login["role_id"], "token_policies": "application", "token_ttl": ttl.String()}, nil)
	root.Write(t, role+"/custom-secret-id", object{"secret_id": login["secret_id"]}, nil)

	var made struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	root.Write(t, "auth/token/create", object{"policies": []string{"application"}, "ttl": "24h"}, &made)
	secret := object{"data": object{"user": "application", "password": strings.Repeat("x", 64)}}
	w := Workload{
		Read:  Request{Name: "read", Method: http.MethodGet, Path: "secret/data/database", Token: made.Auth.Token},
		Write: Request{Name: "write", Method: http.MethodPut, Path: "secret/data/database", Token: made.Auth.Token, Body: secret},
		Login: Request{Name: "login", Method: http.MethodPut, Path: "auth/approle/login", Body: login},
	}
	eventually.Succeeds(t, "the new engine takes a secret", 2*time.Minute, func() error { return w.Write.Send(*root) })
	return w
}
