package resource

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// ServerSettings checks one topic of the server's configuration against the table of docs/reference/server-settings.md, in every
// listener. It fails for a setting that is unsafe, unknown or out of bounds, and reports each setting that differs from
// the node's defaults. The configuration is written at boot, so nothing is rendered, and images are not checked.
type ServerSettings struct {
	Path string `yaml:"path" json:"path"` // the absolute path of the configuration
	// Topic selects the settings: access, debugging, endpoints, leases, lockout, plugins, proxies, requests, tls, or
	// general for all others, including the unknown ones.
	Topic settings.Topic `yaml:"topic" json:"topic"`
	// Parameters maps the parameters of the bake that are the topic's bounds and defaults to their values.
	Parameters map[string]string `yaml:"parameters" json:"parameters,omitempty"`
	// ProxyNetworks are the networks in which proxies may be. If there are none, proxies may be in any network.
	ProxyNetworks []string `yaml:"proxy_networks" json:"proxy_networks,omitempty"`
}

// NotDefault begins what an observation wants of a setting that differs from the node's default.
const NotDefault = "an allowed value (default: "

// Key implements control.Resource.
func (s *ServerSettings) Key() control.Key {
	return control.Key{Kind: "server_settings", Name: s.Path + "#" + string(s.Topic)}
}

// server returns the server whose configuration is at the path, or "".
func (s *ServerSettings) server() string {
	for _, p := range server.Products {
		if p.Config == s.Path {
			return p.ID
		}
	}
	return ""
}

// Validate implements control.Resource.
func (s *ServerSettings) Validate() error {
	var r require
	r.that(s.server() != "", "path %q is not the configuration of a server", s.Path)
	r.that(slices.Contains(settings.Topics, s.Topic), "topic %q is not one of %v", s.Topic, settings.Topics)
	for _, name := range settings.ParametersOf(s.Topic) {
		_, has := s.Parameters[name]
		r.that(has, "parameters lacks %s", name)
	}
	return r.err()
}

// Render implements control.Resource.
func (s *ServerSettings) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Verify implements control.Resource.
func (s *ServerSettings) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(s.Key())
	read := serverconfig.Read(h, s.Path)
	if !reportConfig(o, read) {
		return o.out
	}
	image := settings.Image{Server: s.server(), Parameters: map[string]string{settings.Extra: ""}}
	maps.Copy(image.Parameters, s.Parameters)
	image.Parameters[settings.ProxyNetworks] = strings.Join(s.ProxyNetworks, " ")
	for _, f := range read.Files {
		items := host.Derive(h, "server_settings "+f.Path, func(host.Host) []config.Item {
			items, _ := config.Items(f.Content) // the same parser has just read it
			return items
		})
		s.verify(o, image, f.Path, items)
	}
	return o.out
}

func (s *ServerSettings) verify(o *observe, image settings.Image, path string, items []config.Item) {
	accepted, problems := image.Verify(items)
	problems = slices.DeleteFunc(problems, func(p settings.Problem) bool { return p.Topic != s.Topic })
	want := "only allowed settings (" + string(s.Topic) + ")"
	if len(problems) == 0 {
		o.equal(path, want, want)
	}
	for _, p := range problems[:min(len(problems), maxNamed)] {
		o.check(fmt.Sprintf("%s:%d", path, p.Line), want, p.Text, false)
	}
	for _, d := range image.Differences(accepted) {
		if d.Topic == s.Topic {
			o.check(fmt.Sprintf("%s:%d %s", path, d.Line, d.Name), NotDefault+d.Default+")", d.Value, true)
		}
	}
}
