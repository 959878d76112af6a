package redfish

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/stmcginnis/gofish/schemas"
)

// Harmless reports whether a request only reads, logs in or logs out.
func Harmless(r *http.Request, _ []byte) bool {
	at := strings.ToLower(path.Clean(r.URL.Path))
	switch r.Method {
	case http.MethodPost:
		return path.Base(at) == "sessions"
	case http.MethodDelete:
		return path.Base(path.Dir(at)) == "sessions"
	}
	return r.Method == http.MethodGet
}

// Role is what the user may do.
type Role struct {
	Name    string
	Systems bool // change the power, the boot source and the keys
	Manager bool // change the BMC, which often includes its virtual media
}

// Role reads the user's role. A user from a directory has no account, and thus no role that can be read.
func (m *Machine) Role(ctx context.Context) (_ Role, err error) {
	defer m.wrap(&err, "read the user's role")
	errNoAccount := unsupported("the BMC does not show it", "")
	if m.session.root.AccountService == "" {
		return Role{}, errNoAccount
	}
	service, err := get[struct{ Accounts schemas.Link }](ctx, m.session, m.session.root.AccountService)
	if err != nil {
		return Role{}, err
	}
	links, err := m.session.members(ctx, service.Accounts)
	if err != nil {
		return Role{}, err
	}
	for _, link := range links {
		user, err := get[struct {
			UserName, RoleID string
			Links            struct{ Role schemas.Link }
		}](ctx, m.session, link)
		if err != nil && !refused(err, http.StatusForbidden, http.StatusNotFound) {
			return Role{}, err
		}
		if user.UserName == m.session.config.Username {
			return m.role(ctx, printable(user.RoleID), user.Links.Role)
		}
	}
	return Role{}, errNoAccount
}

func (m *Machine) role(ctx context.Context, name string, link schemas.Link) (Role, error) {
	for _, standard := range []Role{{"Administrator", true, true}, {"Operator", true, false}, {"ReadOnly", false, false}} {
		if standard.Name == name {
			return standard, nil
		}
	}
	errOpaque := unsupported(fmt.Sprintf("the role %q is not described by standard privileges", name), "")
	if link == "" {
		return Role{}, errOpaque
	}
	custom, err := get[struct{ AssignedPrivileges, OemPrivileges []string }](ctx, m.session, link)
	role := Role{name, slices.Contains(custom.AssignedPrivileges, "ConfigureComponents"),
		slices.Contains(custom.AssignedPrivileges, "ConfigureManager")}
	if !role.Systems && len(custom.OemPrivileges) > 0 {
		return Role{}, errOpaque
	}
	return role, err
}

// Licences returns the names of the licences that the BMC lists. Many list none, although they require one.
func (m *Machine) Licences(ctx context.Context) (all []string, err error) {
	defer m.wrap(&err, "read the licences")
	if m.session.root.LicenseService == "" {
		return nil, nil
	}
	service, err := get[struct{ Licenses schemas.Link }](ctx, m.session, m.session.root.LicenseService)
	if err != nil {
		return nil, err
	}
	licences, err := each[struct{ Description, Name string }](ctx, m.session, service.Licenses)
	for _, licence := range licences {
		all = append(all, printable(cmp.Or(licence.Description, licence.Name)))
	}
	return all, err
}
