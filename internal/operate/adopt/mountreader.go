package adopt

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/vault"
)

const (
	maxSurveyRequests = 20000
	maxUnanswered     = 3 // each can take requestTimeout
	maxNamespaceDepth = 16
)

var errTooMany = errors.New("the cluster has more namespaces, mounts and roles than adopt reads")

// mountReader reads the mounts of all namespaces, and what they connect to. It sends one request at a time, because the
// cluster is in production.
type mountReader struct {
	reader
	visited              map[string]bool // the namespaces, each with a slash at its end; "" is the root
	requests, unanswered int
}

func (r reader) readMounts(ctx context.Context) {
	s := &mountReader{reader: r, visited: map[string]bool{}}
	s.namespace(ctx, "")
	if named := strings.Trim(r.Namespace, "/"); named != "" && named != "root" { // the token may be unable to list it
		s.namespace(ctx, named+"/")
	}
}

func (s *mountReader) namespace(ctx context.Context, namespace string) {
	if s.visited[namespace] {
		return
	}
	s.visited[namespace] = true
	all := map[string]mount{}
	complete := true
	for _, table := range []struct{ path, prefix string }{{"sys/mounts", ""}, {"sys/auth", "auth/"}} {
		var mounts map[string]mount
		err := s.get(ctx, namespace, table.path, &mounts)
		if !s.succeeded(namespace+table.path, err) {
			complete = false
			s.user(namespace + table.path).ask(notRead)
		}
		for _, path := range slices.Sorted(maps.Keys(mounts)) {
			all[table.prefix+path] = mounts[path]
			s.mount(ctx, namespace, table.prefix, path, mounts[path].Type)
		}
	}
	if namespace == "" && complete {
		s.mounts = all
	}
	if isCommunityVault := s.status.Enterprise != nil && !*s.status.Enterprise; isCommunityVault {
		return
	}
	children, err := s.list(ctx, namespace, namespacesPath)
	if len(children) > 0 && strings.Count(namespace, "/") >= maxNamespaceDepth {
		err = errTooMany
	}
	if !s.succeeded(namespace+namespacesPath, err) {
		return
	}
	for _, child := range children {
		s.namespace(ctx, namespace+strings.Trim(child, "/")+"/")
	}
}

const (
	namespacesPath = "sys/namespaces/"
	notRead        = "what could not be read"
)

func (s *mountReader) user(name string) *needs {
	n := &needs{user: name}
	s.needs = append(s.needs, n)
	return n
}

func (s *mountReader) mount(ctx context.Context, namespace, prefix, path, kind string) {
	path = prefix + path
	n := s.user(namespace + path + " (" + kind + ")")
	sources, known := mountSources[prefix+strings.TrimPrefix(kind, "ns_")]
	if !known {
		n.ask("the services of a type of mount whose hosts adopt cannot read")
	}
	for _, from := range sources {
		var err error
		rule := namespace + path + from.path
		switch {
		case from.path == "":
			from.examine(n, nil)
		case strings.HasSuffix(from.path, "/"):
			rule += "*"
			err = s.entries(ctx, namespace, path+from.path, from)
		default:
			err = s.examine(ctx, namespace, path+from.path, from, n)
		}
		if !s.succeeded(rule, err) {
			n.ask(notRead)
		}
	}
}

// entries examines as many entries of a list as it can, and returns the last failure.
func (s *mountReader) entries(ctx context.Context, namespace, path string, from source) error {
	names, failure := s.list(ctx, namespace, path)
	for _, name := range names {
		if err := s.examine(ctx, namespace, path+name, from, s.user(namespace+path+name)); err != nil {
			failure = err
		}
	}
	return failure
}

func (s *mountReader) examine(ctx context.Context, namespace, path string, from source, n *needs) error {
	var f fields
	err := s.get(ctx, namespace, path, &f)
	switch code := vault.StatusCode(err); {
	case err == nil, code == http.StatusNotFound:
		from.examine(n, f)
	case code == http.StatusBadRequest, code == http.StatusInternalServerError, errors.Is(err, vault.ErrTooLarge):
		// Asking again would not help: some engines fail until they are configured, and a CRL comes with all its serials.
		n.ask("a service whose configuration cannot be read")
	default:
		return err
	}
	return nil
}

// list returns nothing for an empty list, and for a path that the server's release lacks.
func (s *mountReader) list(ctx context.Context, namespace, path string) ([]string, error) {
	var listed struct{ Keys []string }
	if err := s.get(ctx, namespace, path, &listed); err != nil && vault.StatusCode(err) != http.StatusNotFound {
		return nil, err
	}
	return distinct(listed.Keys), nil
}

// get reads a path, or lists it if it ends with a slash.
func (s *mountReader) get(ctx context.Context, namespace, path string, out any) error {
	path, isList := strings.CutSuffix(path, "/")
	switch {
	case !fs.ValidPath(path): // a name with ".." would lead out of the configuration
		return errors.New("the server has listed an invalid name")
	case s.requests == maxSurveyRequests:
		return errTooMany
	case s.unanswered == maxUnanswered:
		return errors.New("the server has stopped answering")
	}
	s.requests++
	path = (&url.URL{Path: path}).EscapedPath()
	if isList {
		path += "?list=true"
	}
	err := s.data(ctx, s.client, strings.TrimSuffix(namespace, "/"), path, out)
	if refusal, ok := errors.AsType[*vault.ResponseError](err); ok { // a plugin's error can quote its configuration
		refusal.Errors = fmt.Sprintf("status %d", refusal.StatusCode)
	} else if err != nil && !errors.Is(err, vault.ErrTooLarge) {
		s.unanswered++
		return err
	}
	s.unanswered = 0
	return err
}
