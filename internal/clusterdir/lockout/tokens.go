package lockout

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/vault"
)

// token is what the server says about one.
type token struct {
	Accessor string
	Path     string
	Policies []string
	Meta     map[string]string
}

// OwnAccessor returns the accessor of a client's token.
func OwnAccessor(ctx context.Context, read vault.Reader) (string, error) {
	var own struct{ Data token }
	err := read(ctx, "auth/token/lookup-self", &own)
	return own.Data.Accessor, err
}

// mayBeFormerAdmins goes by no name, because the owner of a CA can take any. It spares the tokens of applications.
func (l *logins) mayBeFormerAdmins(t token) bool {
	if strings.HasPrefix(t.Path, "auth/token/") {
		ofPeople := []string{policies.Admin, policies.Rollout, policies.BreakGlass, policies.Provisioner, policyName}
		return slices.ContainsFunc(t.Policies, func(policy string) bool { return slices.Contains(ofPeople, policy) })
	}
	isItsRole := func(r roles.Role) bool { return r.Name == t.Meta["cert_name"] && l.replacement.Concerns(r) }
	return t.Path == "auth/"+l.mount+"/login" && slices.ContainsFunc(l.roles.Ours, isItsRole)
}

// revokeTokens ends the tokens that match, with their children. It spares the admin's own.
func revokeTokens(ctx context.Context, admin *clusterdir.Login, say func(string), matches func(token) bool) error {
	api := admin.Client
	own, err := OwnAccessor(ctx, api.Read)
	if err != nil {
		return err
	}
	var list struct{ Data struct{ Keys []string } }
	if err := api.Read(ctx, "auth/token/accessors?list=true", &list); err != nil {
		return err
	}
	say(fmt.Sprintf("Checking %d tokens.", len(list.Data.Keys)))
	for _, accessor := range list.Data.Keys {
		if accessor == own {
			continue
		}
		if err := revokeIf(ctx, admin, accessor, matches); err != nil {
			return err
		}
	}
	_, err = OwnAccessor(ctx, api.Read) // If this token has ended, the others have only seemed to be gone.
	return err
}

func revokeIf(ctx context.Context, admin *clusterdir.Login, accessor string, matches func(token) bool) error {
	request := map[string]string{"accessor": accessor}
	var found struct{ Data token }
	err := admin.Client.Write(ctx, "auth/token/lookup-accessor", request, &found)
	if err == nil && matches(found.Data) {
		err = admin.Client.Write(ctx, "auth/token/revoke-accessor", request, nil)
	}
	isGone := slices.Contains([]int{http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound}, vault.StatusCode(err))
	if isGone {
		return nil
	}
	return err
}
