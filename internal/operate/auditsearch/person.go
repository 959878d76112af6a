package auditsearch

import (
	"cmp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
)

// token is what an entry says about a token. The server does not hash these values.
type token struct {
	// DisplayName is the path of the auth method with dashes, and then the name that the method has chosen, if any.
	DisplayName string   `json:"display_name"`
	EntityID    string   `json:"entity_id"`
	Policies    []string `json:"policies"`
	Metadata    struct {
		CertName           string `json:"cert_name"`
		CommonName         string `json:"common_name"`
		Username           string `json:"username"`
		Email              string `json:"email"`
		RoleName           string `json:"role_name"`
		ServiceAccountName string `json:"service_account_name"`
	} `json:"metadata"`
}

// caller returns the token of the request. A login has none, and gets the token of its response.
func (e *entry) caller() *token {
	if e.Auth.DisplayName == "" && len(e.Auth.Policies) == 0 {
		return &e.Response.Auth
	}
	return &e.Auth
}

// person returns who has sent a request, and by which auth method. Both are empty without a valid token.
func (e *entry) person() (name, login string) {
	t := e.caller()
	if t.DisplayName == "" && len(t.Policies) == 0 {
		return e.Request.claimedUser()
	}
	return t.person()
}

// claimedUser returns the user in the path of a login that has not succeeded, as with userpass and LDAP.
func (r *request) claimedUser() (name, login string) {
	method, isAuth := strings.CutPrefix(r.mount(), "auth/")
	name, isLogin := strings.CutPrefix(r.Path, r.mount()+"login/")
	if !isAuth || !isLogin {
		return "", ""
	}
	return name, strings.TrimSuffix(method, "/")
}

// person prefers the display name, whose beginning no client can choose. Whoever creates a token or a secret id of
// AppRole chooses its metadata, and could so put another person's name on their requests.
func (t *token) person() (name, login string) {
	meta := t.Metadata
	admin, isRollout := strings.CutPrefix(t.DisplayName, "token-rollout-")
	switch {
	case slices.Contains(t.Policies, "root"):
		return "root", t.DisplayName
	case isRollout && slices.Equal(t.Policies, []string{policies.Rollout}):
		return admin, "token-rollout"
	case strings.HasPrefix(t.DisplayName, "token-"), t.DisplayName == "token":
		return cmp.Or(t.EntityID, t.DisplayName), t.DisplayName
	case meta.RoleName != "":
		return meta.RoleName, t.DisplayName
	case meta.CertName != "" && meta.CommonName != "":
		return strings.TrimSuffix(meta.CommonName, "@"+meta.CertName), t.DisplayName // as "imagebuild login" appends it
	}
	for _, user := range []string{meta.Username, meta.ServiceAccountName} {
		if method, isUser := cutSuffixFold(t.DisplayName, "-"+user); isUser && user != "" {
			return user, method
		}
	}
	if method, user, _ := strings.Cut(t.DisplayName, "-"); user != "" && (method == "oidc" || method == "jwt") {
		return cmp.Or(meta.Email, meta.Username, user), method // The user's claim is often an opaque id.
	}
	return t.DisplayName, t.DisplayName
}

// isBy reports whether a name stands for the sender of a request. It errs towards a match, since the result shows the
// whole name.
func (e *entry) isBy(name string) bool {
	person, _ := e.person()
	t := e.caller()
	for _, known := range [...]string{person, t.DisplayName, t.EntityID} {
		if isCalled(known, name) {
			return true
		}
	}
	return strings.EqualFold(person+"@"+t.Metadata.CertName, name)
}

// isCalled accepts a name without the auth method before it, and without the domain after it.
func isCalled(known, name string) bool {
	local, _, _ := strings.Cut(known, "@")
	for _, form := range [...]string{known, local} {
		before, found := cutSuffixFold(form, name)
		if found && (before == "" || strings.HasSuffix(before, "-")) {
			return true
		}
	}
	return false
}

func cutSuffixFold(s, suffix string) (before string, found bool) {
	at := len(s) - len(suffix)
	if at < 0 || !strings.EqualFold(s[at:], suffix) {
		return s, false
	}
	return s[:at], true
}
