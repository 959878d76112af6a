package bmc

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
)

const (
	root        = "/redfish/v1"
	largestBody = 64 << 10
)

// object is a JSON object.
type object = map[string]any

func link(path string) object { return object{"@odata.id": path} }

// resource adds the properties that every resource has. The schema has the form "Manager.v1_10_0".
func resource(at, schema, name string, properties object) object {
	kind, _, _ := strings.Cut(schema, ".")
	properties["@odata.id"], properties["@odata.type"] = at, "#"+schema+"."+kind
	properties["Id"], properties["Name"] = path.Base(at), name
	return properties
}

func collection(at, kind string, ids ...string) object {
	members := []object{}
	for _, id := range ids {
		members = append(members, link(at+"/"+id))
	}
	return object{"@odata.id": at, "@odata.type": "#" + kind + "Collection." + kind + "Collection",
		"Name": kind + " collection", "Members": members, "Members@odata.count": len(members)}
}

// problem is an error response, with the ID of a message in DMTF's base registry, or a vendor's complete ID.
type problem struct {
	status   int
	id, text string
}

func invalid(id, format string, arguments ...any) *problem {
	return &problem{http.StatusBadRequest, id, fmt.Sprintf(format, arguments...)}
}

// change handles a request other than GET. It may write a response of its own; otherwise the status is 204.
type change func(http.ResponseWriter, *http.Request) *problem

// endpoint is what a path offers.
type endpoint struct {
	document object // nil for an action
	methods  map[string]change
}

func (s *Server) routes() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		w.Header().Set("OData-Version", "4.0")
		if p := s.serve(w, r); p != nil {
			id := p.id
			if !strings.Contains(id, ".") {
				id = "Base.1.13." + id
			}
			write(w, p.status, object{"error": object{"code": id, "message": p.text,
				"@Message.ExtendedInfo": []object{{"MessageId": id, "Message": p.text}}}})
		}
	})
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) *problem {
	at := strings.TrimSuffix(r.URL.Path, "/")
	openRoot := at == root && !s.is.rootNeedsLogin
	if open := at == "/redfish" || openRoot || at == sessionsPath && r.Method == http.MethodPost; !open {
		if p := s.authenticate(r); p != nil {
			w.Header().Set("WWW-Authenticate", `Basic realm="Redfish"`)
			return p
		}
	}
	if p := s.stumble(r.Method + " " + at + " " + peek(r)); p != nil {
		return p
	}
	e, ok := s.endpoints()[at]
	if !ok {
		return &problem{http.StatusNotFound, "ResourceMissingAtURI", "There is no resource at this URI."}
	}
	encoded, _ := json.Marshal(e.document)
	etag := fmt.Sprintf(`"%.8x"`, sha256.Sum256(encoded))
	handle, condition := e.methods[r.Method], r.Header.Get("If-Match")
	switch {
	case e.document != nil && (r.Method == http.MethodGet || r.Method == http.MethodHead):
		w.Header().Set("Allow", e.allowed())
		if s.is.weakETags {
			etag = "W/" + etag
		}
		w.Header().Set("ETag", etag)
		write(w, http.StatusOK, e.document)
		return nil
	case handle == nil:
		w.Header().Set("Allow", e.allowed())
		return &problem{http.StatusMethodNotAllowed, "OperationNotAllowed", "The resource does not allow this method."}
	case r.Method == http.MethodPatch && condition == "":
		return &problem{http.StatusPreconditionRequired, "PreconditionRequired", "The request needs an If-Match header."}
	case r.Method == http.MethodPatch && condition != "*" && condition != etag:
		return &problem{http.StatusPreconditionFailed, "PreconditionFailed", "The resource has another ETag."}
	}
	p := handle(w, r)
	if p == nil && w.Header().Get("Content-Type") == "" {
		w.WriteHeader(http.StatusNoContent)
	}
	return p
}

func (e endpoint) allowed() string {
	var methods []string
	if e.document != nil {
		methods = []string{http.MethodGet, http.MethodHead}
	}
	for method := range e.methods {
		methods = append(methods, method)
	}
	return strings.Join(methods, ", ")
}

func write(w http.ResponseWriter, status int, body object) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}

// peek returns a request's body, and leaves it to be read again.
func peek(r *http.Request) string {
	body, _ := io.ReadAll(io.LimitReader(r.Body, largestBody)) // A broken body fails when it is decoded.
	r.Body = io.NopCloser(bytes.NewReader(body))
	return string(body)
}

func contains(r *http.Request, property string) bool {
	return strings.Contains(peek(r), `"`+property+`"`)
}

// require names the first of the properties that a request lacks.
func require(r *http.Request, id string, properties ...string) *problem {
	for _, property := range properties {
		if !contains(r, property) {
			return invalid(id, "The request lacks %s.", property)
		}
	}
	return nil
}

// decode reads a request's body, in which every property must be known.
func decode(r *http.Request, into any) *problem {
	decoder := json.NewDecoder(io.LimitReader(r.Body, largestBody))
	decoder.DisallowUnknownFields()
	switch err := decoder.Decode(into); {
	case err == nil:
		return nil
	case strings.Contains(err.Error(), "unknown field"):
		return invalid("PropertyUnknown", "The request has an %s.", strings.TrimPrefix(err.Error(), "json: "))
	}
	return invalid("MalformedJSON", "The request is not the JSON object that this resource takes.")
}
