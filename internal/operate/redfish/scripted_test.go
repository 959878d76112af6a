package redfish_test

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/operate/redfish"
)

type object = map[string]any

const (
	sessions   = "/redfish/v1/SessionService/Sessions"
	system     = "/redfish/v1/Systems/1"
	manager    = "/redfish/v1/Managers/1"
	drive      = manager + "/VirtualMedia/2"
	secureBoot = system + "/SecureBoot"
	db         = secureBoot + "/SecureBootDatabases/db/Certificates"
	reset      = system + "/Actions/ComputerSystem.Reset"
	insert     = drive + "/Actions/VirtualMedia.InsertMedia"
	eject      = drive + "/Actions/VirtualMedia.EjectMedia"
)

// hook sees a request first, and reports whether it has answered it.
type hook func(w http.ResponseWriter, r *http.Request, body string) bool

// scripted is a BMC that serves documents and accepts every change. A test gives it a vendor's quirks.
type scripted struct {
	config redfish.Config

	mu        sync.Mutex
	documents map[string]object
	hooks     map[string]hook // by "METHOD PATH"
	changes   []string        // "METHOD PATH BODY" of each accepted change
}

func link(path string) object { return object{"@odata.id": path} }

// newScripted returns a BMC of the older kind: its media are below the manager, and it has no HttpBootUri.
func newScripted(t testing.TB) *scripted {
	s := &scripted{documents: map[string]object{}, hooks: map[string]hook{}}
	s.set("/redfish/v1", object{"Systems": link(path.Dir(system)), "Managers": link(path.Dir(manager)),
		"Links": object{"Sessions": link(sessions)}})
	s.add(system, object{"PowerState": "Off", "SecureBoot": link(secureBoot),
		"Links":   object{"ManagedBy": []any{link(manager)}},
		"Actions": object{"#ComputerSystem.Reset": object{"target": reset}},
		"Boot": object{"BootSourceOverrideEnabled": "Disabled", "BootSourceOverrideMode": "UEFI",
			"BootSourceOverrideTarget@Redfish.AllowableValues": []any{"Pxe", "Cd", "UefiHttp"}}})
	s.add(manager, object{"VirtualMedia": link(path.Dir(drive))})
	s.add(manager+"/VirtualMedia/1", object{"MediaTypes": []any{"Floppy"}})
	s.add(drive, object{"MediaTypes": []any{"CD"}, "Actions": object{
		"#VirtualMedia.InsertMedia": object{"target": insert}, "#VirtualMedia.EjectMedia": object{"target": eject}}})
	s.set(secureBoot, object{"SecureBootMode": "UserMode", "SecureBootDatabases": link(secureBoot + "/SecureBootDatabases")})
	s.add(path.Dir(db), object{"Certificates": link(db)})
	s.set(db, object{})
	server := httptest.NewTLSServer(s)
	t.Cleanup(server.Close)
	s.config = redfish.Config{Address: server.URL, Username: "admin", Password: redfish.Password(rand.Text()),
		CA: x509.NewCertPool(), Timeout: 20 * time.Second}
	s.config.CA.AddCert(server.Certificate())
	return s
}

// set merges properties into a document.
func (s *scripted) set(at string, properties object) {
	if s.documents[at] == nil {
		s.documents[at] = link(at)
	}
	merge(s.documents[at], properties)
}

// add is like set, and lists the document in its collection.
func (s *scripted) add(at string, properties object) {
	s.set(at, properties)
	members, _ := s.documents[path.Dir(at)]["Members"].([]any)
	s.set(path.Dir(at), object{"Members": append(members, link(at))})
}

func merge(into, from object) {
	for name, value := range from {
		inner, isObject := value.(object)
		if old, wasObject := into[name].(object); isObject && wasObject {
			merge(old, inner)
		} else {
			into[name] = value
		}
	}
}

func (s *scripted) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := strings.TrimSuffix(r.URL.Path, "/")
	text, _ := io.ReadAll(r.Body)
	if h := s.hooks[r.Method+" "+at]; h != nil && h(w, r, string(text)) {
		return
	}
	var body object
	_ = json.Unmarshal(text, &body)
	owner, action, _ := strings.Cut(at, "/Actions/")
	switch {
	case at == sessions:
		w.Header().Set("X-Auth-Token", "token")
		w.Header().Set("Location", sessions+"/7")
		return
	case r.Method == http.MethodDelete:
	case s.documents[owner] == nil:
		http.Error(w, "<html>not found</html>", http.StatusNotFound)
		return
	case r.Method == http.MethodGet:
		_ = json.NewEncoder(w).Encode(s.documents[at])
		return
	case r.Method == http.MethodPatch:
		s.set(at, body)
	case action == "ComputerSystem.Reset":
		s.set(owner, object{"PowerState": map[bool]string{true: "On", false: "Off"}[strings.Contains(string(text), "On")]})
	case action == "VirtualMedia.InsertMedia":
		s.set(owner, object{"Inserted": true, "Image": body["Image"]})
	case action == "VirtualMedia.EjectMedia":
		s.set(owner, object{"Inserted": false})
	}
	s.changes = append(s.changes, strings.TrimSpace(fmt.Sprintf("%s %s %s", r.Method, at, text)))
}

// wantChanges checks the changes so far. Each contains its text.
func (s *scripted) wantChanges(t *testing.T, texts ...string) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	ok := len(s.changes) == len(texts)
	for i := 0; ok && i < len(texts); i++ {
		ok = strings.Contains(s.changes[i], texts[i])
	}
	if !ok {
		t.Errorf("changes:\n%s\nwant:\n%s", strings.Join(s.changes, "\n"), strings.Join(texts, "\n"))
	}
}

// refuse returns a hook that answers with an error.
func refuse(status int, id, message string) hook {
	return func(w http.ResponseWriter, _ *http.Request, _ string) bool {
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(object{"error": object{"code": "Base.1.4.GeneralError",
			"@Message.ExtendedInfo": []any{object{"MessageId": id, "Message": message}}}})
		return true
	}
}

// when applies a hook only if the condition holds.
func when(condition func(r *http.Request, body string) bool, h hook) hook {
	return func(w http.ResponseWriter, r *http.Request, body string) bool {
		return condition(r, body) && h(w, r, body)
	}
}

// times applies a hook only to the first requests.
func times(n int, h hook) hook {
	return when(func(*http.Request, string) bool { n--; return n >= 0 }, h)
}

// reply returns a hook that answers with a status, a body, and pairs of a header and its value.
func reply(status int, body string, headers ...string) hook {
	return func(w http.ResponseWriter, _ *http.Request, _ string) bool {
		for i := 0; i < len(headers); i += 2 {
			w.Header().Set(headers[i], headers[i+1])
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
		return true
	}
}
