package auditsearch

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
)

// root is the person of every root token.
const root = "root"

// token is what an entry says about a token. The server hashes only its accessor and the token itself.
type token struct {
	// DisplayName is the path of the auth method with dashes, and then the name that the method has chosen, if any.
	DisplayName string   `json:"display_name"`
	EntityID    string   `json:"entity_id"`
	Policies    []string `json:"policies"`
	Accessor    string   `json:"accessor"` // empty for a batch token
	Token       string   `json:"client_token"`
	Issued      string   `json:"token_issue_time"` // in whole seconds
	Metadata    struct {
		CertName           string `json:"cert_name"`
		CommonName         string `json:"common_name"`
		Username           string `json:"username"`
		Email              string `json:"email"`
		Role               string `json:"role"`
		RoleName           string `json:"role_name"`
		ServiceAccountName string `json:"service_account_name"`
		// Others include the claims of OIDC and JWT, whose keys a role chooses freely.
		Others jsontext.Value `json:",embed"`
	} `json:"metadata"`
}

// tokenID is a digest of the hash by which the entries of one audit device name a token. It is zero for no token.
type tokenID uint64

var tokenSeed = maphash.MakeSeed()

func idOf(hash string) tokenID {
	if hash == "" {
		return 0
	}
	return tokenID(maphash.String(tokenSeed, hash))
}

func (t *token) id() tokenID { return idOf(cmp.Or(t.Accessor, t.Token)) }

func (t *token) isValid() bool { return t.DisplayName != "" || len(t.Policies) > 0 }

func (t *token) isRoot() bool { return slices.Contains(t.Policies, root) }

// rolloutAdmin returns the admin whose rollout has created the token, or "".
func (t *token) rolloutAdmin() string {
	admin, isRollout := strings.CutPrefix(t.DisplayName, "token-rollout-")
	if !isRollout || !slices.Equal(t.Policies, []string{policies.Rollout}) {
		return ""
	}
	return admin
}

// isDerived reports whether another token has created this one, so that only other entries can name its person.
func (t *token) isDerived() bool {
	isOfTokenStore := t.DisplayName == "token" || strings.HasPrefix(t.DisplayName, "token-")
	return isOfTokenStore && !t.isRoot() && t.rolloutAdmin() == ""
}

// isLogin reports whether an auth method has issued the token.
func (t *token) isLogin() bool {
	return t.isValid() && !t.isRoot() && !t.isDerived() && t.rolloutAdmin() == ""
}

// claims returns the names that the auth method has put into the metadata. A client chooses those of AppRole.
func (t *token) claims() []string {
	meta := &t.Metadata
	if !t.isLogin() || meta.RoleName != "" {
		return nil
	}
	claims := []string{meta.Email, meta.Username}
	if meta.Role == "" || len(meta.Others) == 0 {
		return claims
	}
	var others map[string]any
	_ = json.Unmarshal(meta.Others, &others, lenient) // It was parsed with its entry.
	for _, value := range others {
		if text, isText := value.(string); isText {
			claims = append(claims, text)
		}
	}
	return claims
}

// caller returns the token of the request. A login has none, and gets the token of its response.
func (e *entry) caller() *token {
	if !e.Auth.isValid() {
		return &e.Response.Auth
	}
	return &e.Auth
}

// person returns who has sent a request, and by which auth method. Both are empty without a valid token.
func (e *entry) person() (name, login string) {
	t := e.caller()
	if !t.isValid() {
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
	meta := &t.Metadata
	switch {
	case t.isRoot():
		return root, t.DisplayName
	case t.rolloutAdmin() != "":
		return t.rolloutAdmin(), "token-rollout"
	case t.isDerived():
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
	// The user's claim is often an opaque id. Only at a default path is it clear where the method's name ends.
	if method, user, _ := strings.Cut(t.DisplayName, "-"); user != "" && (method == "oidc" || method == "jwt") {
		return cmp.Or(meta.Email, meta.Username, user), method
	}
	return cmp.Or(meta.Email, meta.Username, t.DisplayName), t.DisplayName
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
	isClaimed := slices.ContainsFunc(t.claims(), func(claim string) bool { return isCalled(claim, name) })
	return isClaimed || t.Metadata.CertName != "" && strings.EqualFold(person+"@"+t.Metadata.CertName, name)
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
