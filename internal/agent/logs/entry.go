package logs

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"
)

// RootUse is a request with a root token, or the creation of one.
type RootUse struct {
	At        time.Time
	Issued    time.Time // of the token that was used; zero if the entry does not say
	Made      bool      // a root token was created; otherwise one was used
	Operation string    // "read", "update", …
	Path      string    // of the request; not secret, since the audit log has it in plain text
	Remote    string    // address of the client
	Request   string    // id of the request, with which to find it in the audit log
	Refused   bool      // the server responded with an error
}

// entry is the part of an audit log entry (format json) that is needed here.
type entry struct {
	Time    time.Time
	Type    string // "request", "response"
	Error   string
	Auth    *identity
	Request struct {
		ID            string
		Operation     string
		Path          string
		MountType     string `json:"mount_type"`
		RemoteAddress string `json:"remote_address"`
	}
	Response struct {
		Auth *identity
		Data struct{ Complete json.RawMessage } // a boolean in responses of rootPaths; anything in others
	}
}

// identity is a token in the audit log, which does not hash its policies.
type identity struct {
	Policies []string
	Issued   string `json:"token_issue_time"`
}

func (i *identity) root() bool { return i != nil && slices.Contains(i.Policies, "root") }

// mayConcernRoot saves the parsing of most lines. Neither server escapes the strings that it looks for.
func mayConcernRoot(line []byte) bool {
	// The patterns begin with a letter, because a search stops at each occurrence of its first byte.
	if bytes.Contains(line, []byte(`generate-root`)) {
		return true
	}
	for {
		before, after, found := bytes.Cut(line, []byte(`root"`))
		if !found {
			return false
		}
		isNamespace := bytes.HasSuffix(before, []byte(`id":"`)) // Nearly every entry has it as id and namespace_id.
		if bytes.HasSuffix(before, []byte(`"`)) && !isNamespace {
			return true
		}
		line = after
	}
}

// rootPaths are where key holders generate a root token. OpenBao has had the second, which requires a login, since 2.6.
var rootPaths = []string{"sys/generate-root/update", "sys/generate-root-token/update"}

// readEntry parses one line of the audit log. use is nil if it is not about a root token; understood is false if it is not an entry of
// format json.
func readEntry(line []byte) (use *RootUse, understood bool) {
	line = bytes.TrimSpace(line)
	if len(line) == 0 {
		return nil, true
	}
	if line[0] != '{' {
		return nil, false
	}
	if !mayConcernRoot(line) {
		return nil, true
	}
	var e entry
	if json.Unmarshal(line, &e) != nil {
		return nil, false
	}
	used := e.Type == "request" && e.Auth.root()
	made := e.Type == "response" && e.Error == "" &&
		(e.Response.Auth.root() || slices.Contains(rootPaths, e.Request.Path) && string(e.Response.Data.Complete) == "true")
	if !used && !made {
		return nil, true
	}
	var issued time.Time
	if used {
		issued, _ = time.Parse(time.RFC3339, e.Auth.Issued)
	}
	return &RootUse{At: e.Time, Issued: issued, Made: made, Operation: clip(e.Request.Operation), Path: clip(e.Request.Path), Remote: clip(e.Request.RemoteAddress),
		Request: clip(e.Request.ID), Refused: e.Error != ""}, true
}

// clip bounds the text that is copied from the audit log.
func clip(text string) string {
	const most = 256
	if len(text) > most {
		return text[:most]
	}
	return text
}
