package existing

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// needsToken keeps the token off the command line.
const needsToken = "needs a token in the variable VAULT_TOKEN: sudo --preserve-env=VAULT_TOKEN hostcheck verify"

var rootTokens = check{
	id: "root-tokens-none",
	verify: func(r *run) {
		r.api(new(resource.RootTokens), "# the one in use: "+r.client()+" token revoke -self",
			fmt.Sprintf("# others: %s list auth/token/accessors, %[1]s token lookup -accessor ACCESSOR, %[1]s token revoke -accessor ACCESSOR", r.client()))
	},
}

var auditDevices = check{
	id: "audit-devices-enabled",
	verify: func(r *run) {
		if devices, err := r.AuditDevices(r.ctx); err == nil {
			var names []string
			for _, d := range devices {
				names = append(names, d.Path+" ("+d.Type+")")
			}
			r.hold(len(devices) >= 2, "/v1/sys/audit", "two devices", list(names, "none"), r.auditFix()...)
			if len(devices) == 0 {
				return
			}
		}
		r.api(&resource.AuditDevices{Name: "complete", Hashed: true, Complete: true}, "# enable the device again without log_raw, filter and exclude")
	},
}

// client is the name of the server's command-line client.
func (r *run) client() string {
	if len(r.servers) == 0 {
		return "vault"
	}
	return path.Base(r.servers[0].Product.Binary)
}

// auditFix enables two devices: by the API, or for OpenBao in the configuration, since its API cannot.
func (r *run) auditFix() []string {
	var fix []string
	for _, s := range r.servers {
		if s.Container != "" { // which has no syslog; the official images have a volume for logs
			fix = append(fix, "# enable two devices: a file in a volume, and one with file_path=stdout, which the container's runtime logs")
			continue
		}
		user, group := r.account(s)
		dir := s.Product.Audit
		fix = append(fix, fmt.Sprintf("install -d -o %s -g %s -m 700 %s", user, group, dir))
		if s.Product.ID == "openbao" {
			fix = append(fix, s.set("", `audit "file" "file" { options { file_path = "`+dir+`/audit.log" } }`)...)
			fix = append(fix, s.set("", `audit "syslog" "syslog" { options { tag = "openbao-audit" } }`)...)
			fix = append(fix, s.restart())
			continue
		}
		fix = append(fix, "vault audit enable file file_path="+dir+"/audit.log", "vault audit enable syslog")
	}
	return fix
}

var lockout = check{
	id: "user-lockout-on",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			off := ""
			for name, values := range s.Config.Settings.All() {
				if strings.HasPrefix(name, "user_lockout") && strings.HasSuffix(name, ".disable_lockout") && isTrue(values[len(values)-1].Text) {
					off = name
				}
			}
			for _, name := range s.Process.Environment {
				if strings.HasSuffix(name, "_DISABLE_USER_LOCKOUT") {
					off = name
				}
			}
			r.hold(off == "", strings.Join(s.Paths, ", ")+" user_lockout", "on", list(nonEmpty(off), "on"), "remove "+off+" and restart the server")
		})
		r.api(&resource.UserLockout{Types: []string{"approle", "ldap", "userpass"}, Attempts: 10, Seconds: 300},
			"# for each of these auth methods: "+r.client()+" auth tune -user-lockout-disable=false -user-lockout-threshold=5 -user-lockout-duration=15m PATH")
	},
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
		if r.out[i].Outcome == control.Pending && r.out[i].Got == host.ErrNoToken.Error() {
			r.out[i].Got = needsToken
		}
	}
}

func nonEmpty(s string) []string {
	if s == "" {
		return nil
	}
	return []string{s}
}
