package auditsearch

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
)

// entry is the part of an audit entry that a search needs. Vault and OpenBao use the same names.
type entry struct {
	Time    time.Time `json:"time"`
	Type    string    `json:"type"`
	Error   string    `json:"error"`
	Auth    token     `json:"auth"`
	Request request   `json:"request"`

	Response struct {
		Auth     token `json:"auth"` // of a login, or of a token that was created
		Data     data  `json:"data"`
		WrapInfo *struct {
			Accessor string `json:"wrapped_accessor"`
		} `json:"wrap_info"`
	} `json:"response"`
}

type request struct {
	ID            string `json:"id"`
	Operation     string `json:"operation"`
	Path          string `json:"path"` // within the namespace
	MountPoint    string `json:"mount_point"`
	MountType     string `json:"mount_type"`
	RemoteAddress string `json:"remote_address"`
	Namespace     struct {
		Path string `json:"path"`
	} `json:"namespace"`
}

// data describes the data of a response, whose strings are hashed.
type data struct {
	members  int
	hasError bool
	status   string // the HTTP status that the engine has chosen; usually empty
}

// UnmarshalJSONFrom skips the values, which can be lists of megabytes.
func (d *data) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	if in.PeekKind() != '{' {
		return in.SkipValue()
	}
	if _, err := in.ReadToken(); err != nil {
		return err
	}
	for {
		token, err := in.ReadToken()
		if err != nil || token.Kind() == '}' {
			return err
		}
		name := token.String()
		value, err := in.ReadValue()
		if err != nil {
			return err
		}
		d.members++
		switch name {
		case "error":
			d.hasError = true
		case "http_status_code":
			d.status = string(value)
		}
	}
}

var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// parse reports whether a line is one whole entry, or a node's note about a torn one.
func (e *entry) parse(line []byte) bool {
	*e = entry{}
	err := json.Unmarshal(line, e, lenient)
	isWhole := !e.Time.IsZero() && (e.Type == "request" || e.isResponse())
	return err == nil && (isWhole || e.isTorn())
}

func (e *entry) isResponse() bool { return e.Type == "response" }

// createPath begins the paths at which one token creates another, which may be an orphan or have a role.
const createPath = "auth/token/create"

// createdToken returns the token that the caller has created, or zero.
func (e *entry) createdToken() tokenID {
	switch {
	case !strings.HasPrefix(e.Request.Path, createPath) || !e.Auth.isValid():
		return 0
	case e.Response.WrapInfo != nil:
		return idOf(e.Response.WrapInfo.Accessor)
	}
	return e.Response.Auth.id()
}

func (e *entry) isTorn() bool { return e.Type == "torn" }

// Result is how a request has ended.
type Result string

// The results.
const (
	OK         Result = "ok"
	Denied     Result = "denied"
	NotFound   Result = "not found"
	Failed     Result = "failed"
	NoResponse Result = "no response"
)

func (e *entry) result() Result {
	d := e.Response.Data
	// The servers use the same rule, so a secret that has a key "error" among others is no failure.
	isErrorResponse := d.hasError && d.members == 1
	hasNoValue := e.Request.isKV() && e.Request.reads() && d.members == 0 && e.Response.WrapInfo == nil
	switch {
	case !e.isResponse():
		return NoResponse
	case strings.Contains(e.Error, "permission denied"):
		return Denied
	case e.Error != "", isErrorResponse:
		return Failed
	case d.status == "404", hasNoValue:
		return NotFound
	case strings.HasPrefix(d.status, "4"), strings.HasPrefix(d.status, "5"):
		return Failed
	}
	return OK
}

func (r *request) isKV() bool { return r.MountType == "kv" || r.MountType == "generic" }

func (r *request) reads() bool { return r.Operation == "read" || r.Operation == "list" }

// mount returns the mount's path within the namespace, with its slash. It is empty if no mount has that path.
func (r *request) mount() string {
	if relative := strings.TrimPrefix(r.MountPoint, r.Namespace.Path); strings.HasPrefix(r.Path, relative) {
		return relative
	}
	return ""
}

// nodePolicies are those with which the programs of a node log in.
var nodePolicies = []string{policies.Agent, policies.Snapshot, policies.Certificate}

// isRoutine reports whether a node's own program has sent the request. A node's token that is used from elsewhere, or for
// something that it may not do, is no routine.
func (e *entry) isRoutine() bool {
	t := e.caller()
	isOfNode := len(t.Policies) == 1 && slices.Contains(nodePolicies, t.Policies[0])
	checksSeal := e.Request.Path == "sys/storage/raft/bootstrap/challenge" // without a token
	// The agent's policy need not allow the list of namespaces, and it asks nonetheless.
	isMisuse := e.result() == Denied && e.Request.Path != "sys/namespaces/"
	if !isOfNode && !checksSeal || isMisuse {
		return false
	}
	client, err := netip.ParseAddr(e.Request.RemoteAddress)
	return err == nil && client.IsLoopback()
}
