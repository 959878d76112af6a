package unmanaged

import (
	"errors"
	"fmt"
	"path"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// needsToken keeps the token off the command line.
const needsToken = "needs a token in the variable VAULT_TOKEN: sudo --preserve-env=VAULT_TOKEN hostcheck verify"

var rootTokens = check{
	id: "api-root-tokens-none",
	verify: func(r *run) {
		r.api(new(resource.RootTokens), "# the one in use: "+r.client()+" token revoke -self",
			fmt.Sprintf("# others: %s list auth/token/accessors, %[1]s token lookup -accessor ACCESSOR, %[1]s token revoke -accessor ACCESSOR", r.client()))
	},
}

// client is the name of the server's command-line client.
func (r *run) client() string {
	if len(r.servers) == 0 {
		return "vault"
	}
	return path.Base(r.asked().Product.Binary)
}

// asked returns the server that gets the token: the first one that runs. There must be a server.
func (r *run) asked() *Server {
	for _, s := range r.servers {
		if s.PID != 0 {
			return s
		}
	}
	return r.servers[0]
}

// api checks with a resource that asks the server.
func (r *run) api(res control.Resource, fix ...string) {
	if len(r.servers) == 0 {
		return
	}
	before := len(r.out)
	if r.resource(res, control.StageMember, fix...); len(r.out) == before {
		r.unknown(res.Key().String(), "a response", errors.New("nothing was checked"))
	}
	for i := before; i < len(r.out); i++ {
		if o := &r.out[i]; o.Outcome == control.Pending {
			if o.Got == host.ErrNoToken.Error() {
				o.Got = needsToken
			}
		}
	}
	for _, s := range r.servers {
		if s.PID != 0 && s != r.asked() {
			r.unknown(s.String(), "a response", fmt.Errorf("a token is used only for %s", r.asked()))
		}
	}
}
