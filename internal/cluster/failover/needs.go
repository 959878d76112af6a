package failover

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// Kind is a part of what a cluster needs. The values are those of join.tolerate in node.hcl.
type Kind string

// The kinds.
const (
	Audit   Kind = "audit"
	Plugins Kind = "plugins"
	Leases  Kind = "leases"
)

// Kinds are all kinds.
var Kinds = []Kind{Audit, Plugins, Leases}

// MaxResponse limits a response. The list of mounts takes less than a kilobyte for each.
const MaxResponse = 16 << 20

// Needs is what a cluster requires of its active node.
type Needs struct {
	Leases LeaseTimes
	// Unread says for each kind which request the token may not send. What it could read is still compared.
	Unread map[Kind]string

	devices auditdevice.Table
	mounts  map[string]mount // by path; those of auth methods begin with auth/
	plugins []plugin
}

// LeaseTimes are the default and the maximum lifetime in seconds; 0: unknown.
type LeaseTimes struct {
	Default int64 `json:"default_lease_ttl"`
	Max     int64 `json:"max_lease_ttl"`
}

type mount struct {
	Type        string `json:"type"`
	Version     string `json:"running_plugin_version"`
	SHA256      string `json:"running_sha256"` // empty: the plugin is built in
	Deprecation string `json:"deprecation_status"`

	running bool // the active node is known to run it; read only if it is pending removal
}

func (m mount) pendingRemoval() bool { return m.Deprecation == "pending removal" }

// plugin is an external plugin that the cluster uses.
type plugin struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Version string `json:"version"`
	Builtin bool   `json:"builtin"`
	SHA256  string `json:"sha256"`
	Command string `json:"command"` // empty: unknown
	Image   string `json:"oci_image"`

	user    string // "the mount kv/"
	running bool   // the active node is known to run it
}

// ReaderOf returns a reader that accepts responses up to [MaxResponse].
func ReaderOf(c *vault.Client, token []byte) vault.Reader {
	return func(ctx context.Context, path string, out any) error {
		body, err := c.Open(ctx, vault.Request{Path: path, Token: token}, MaxResponse)
		if err != nil {
			return err
		}
		defer body.Close()
		if err := json.NewDecoder(body).Decode(out); err != nil {
			return fmt.Errorf("%s: invalid response: %w", path, err)
		}
		return nil
	}
}

// Read queries the active node. A request that the token may not send is no error, but an entry of Unread.
func Read(ctx context.Context, read vault.Reader) (Needs, error) {
	r := reading{read: read, Needs: Needs{Unread: map[Kind]string{}}}
	r.get(ctx, Audit, "sys/audit", &r.devices)
	r.readLeases(ctx)
	r.readMounts(ctx)
	r.readPlugins(ctx)
	return r.Needs, r.err
}

// reading is the state of one call of Read. After the first error it sends no more requests.
type reading struct {
	Needs
	read vault.Reader
	err  error
}

// get decodes the data of a response. kind is empty if the evidence is optional.
func (r *reading) get(ctx context.Context, kind Kind, path string, data any) bool {
	if r.err != nil {
		return false
	}
	err := r.read(ctx, path, &struct {
		Data any `json:"data"`
	}{data})
	switch {
	case err == nil:
	case !denied(err):
		r.err = err
	case kind != "":
		r.Unread[kind] = path
	}
	return err == nil
}

// denied reports whether a request would fail again.
func denied(err error) bool {
	status := vault.StatusCode(err)
	return status >= http.StatusBadRequest && status < http.StatusTooManyRequests ||
		errors.Is(err, vault.ErrTooLarge) || errors.As(err, new(*json.UnmarshalTypeError))
}

// readLeases reads the times of the mount sys/, which cannot be tuned and therefore has those of the active node. Vault
// shows them to every token that may use anything below sys/, so a cluster's stored policies are enough.
func (r *reading) readLeases(ctx context.Context) {
	r.get(ctx, "", "sys/internal/ui/mounts/sys", &struct {
		Config *LeaseTimes `json:"config"`
	}{&r.Leases})
	if r.Leases.Max == 0 {
		r.get(ctx, Leases, "sys/mounts/sys/tune", &r.Leases)
	}
}

func (r *reading) readMounts(ctx context.Context) {
	var engines, methods map[string]mount
	r.get(ctx, Plugins, "sys/auth", &methods)
	r.get(ctx, Plugins, "sys/mounts", &engines)
	r.mounts = map[string]mount{}
	maps.Copy(r.mounts, engines)
	for path, m := range methods {
		r.mounts["auth/"+path] = m
	}
	for path, m := range r.mounts {
		if m.pendingRemoval() && r.err == nil {
			m.running, _ = isLoaded(ctx, r.read, path) // without the evidence, the obstacle is not fatal
			r.mounts[path] = m
		}
	}
}

func (r *reading) readPlugins(ctx context.Context) {
	databases := false
	for _, path := range slices.Sorted(maps.Keys(r.mounts)) {
		m := r.mounts[path]
		databases = databases || m.Type == "database"
		p := plugin{Name: m.Type, Type: "secret", Version: m.Version, SHA256: m.SHA256, user: "the mount " + path}
		if strings.HasPrefix(path, "auth/") {
			p.Type = "auth"
		}
		same := func(q plugin) bool { return q.Name == p.Name && q.Type == p.Type && q.SHA256 == p.SHA256 }
		if m.SHA256 == "" || r.err != nil || slices.ContainsFunc(r.plugins, same) {
			continue
		}
		// The digest stays in the list of mounts when the active node cannot start the plugin either.
		loaded, err := isLoaded(ctx, r.read, path)
		if err != nil && !denied(err) {
			r.err = err
		}
		if p.running = loaded; loaded || err != nil {
			r.plugins = append(r.plugins, p)
		}
	}
	// Only the configuration of a connection names its plugin, and the token may not read that.
	var catalog struct {
		Detailed []plugin `json:"detailed"`
	}
	if databases && r.get(ctx, Plugins, "sys/plugins/catalog", &catalog) {
		for _, p := range catalog.Detailed {
			if p.user = "the catalog for database engines"; p.Type == "database" && !p.Builtin {
				r.plugins = append(r.plugins, p)
			}
		}
	}
	for i, p := range r.plugins {
		path := "sys/plugins/catalog/" + p.Type + "/" + escaped(p.Name)
		if p.Version != "" {
			path += "?version=" + url.QueryEscape(p.Version)
		}
		// The next active node starts what the catalog says now, which may differ from what is running.
		if !r.get(ctx, "", path, &r.plugins[i]) && p.Version != "" {
			// A plugin that was registered without a version can report one of its own.
			r.get(ctx, "", "sys/plugins/catalog/"+p.Type+"/"+escaped(p.Name), &r.plugins[i])
		}
		if r.plugins[i].Builtin {
			r.plugins[i] = p // a built-in plugin of the same name
		}
	}
}

func escaped(path string) string { return (&url.URL{Path: path}).EscapedPath() }

// isLoaded reports whether the active node has started the backend of a mount.
func isLoaded(ctx context.Context, read vault.Reader, mount string) (bool, error) {
	err := read(ctx, "sys/mounts/"+escaped(mount)+"tune", &struct{}{})
	if err != nil && strings.Contains(vault.Reason(err), "cannot fetch sysview") {
		return false, nil
	}
	return err == nil, err
}

// Skipped returns the mounts that the active node lists but has not started. It sends one request for each mount.
func (n Needs) Skipped(ctx context.Context, read vault.Reader) ([]string, error) {
	var skipped []string
	for _, path := range slices.Sorted(maps.Keys(n.mounts)) {
		loaded, err := isLoaded(ctx, read, path)
		if err != nil {
			return nil, fmt.Errorf("cannot check the mount %s: %w", path, err)
		}
		if !loaded {
			skipped = append(skipped, path)
		}
	}
	return skipped, nil
}
