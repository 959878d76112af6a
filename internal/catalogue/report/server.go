package report

import (
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// The items of the guide that depend on the server's release.
const (
	upgradesItem  = "B13"
	templatesItem = "E12"
)

// The values of [Server.Support].
const (
	Supported      = "supported"
	SupportEnded   = "ended"
	SupportUnknown = "unknown"
)

// Server is the release that a node runs.
type Server struct {
	Name    string `json:"name"`              // "OpenBao"
	Version string `json:"version,omitempty"` // empty: the report does not state it
	Support string `json:"support"`
	Reason  string `json:"reason"` // for Support
}

// Server says whether the node's server gets fixes on a day. That is no control, because the end of support reaches all
// nodes at once.
func (d *Document) Server(now time.Time) Server {
	s := Server{Name: d.Profile.Server, Version: d.Node.ServerVersion, Support: SupportUnknown, Reason: "the report does not state the server's version"}
	product, err := server.Find(d.Profile.Server)
	if err != nil {
		return s
	}
	s.Name = product.Name
	if s.Version == "" {
		return s
	}
	getsFixes, known, why := release.Supported(product.ID, s.Version, now.UTC().Format(time.DateOnly))
	s.Reason = why
	switch {
	case getsFixes:
		s.Support = Supported
	case known:
		s.Support = SupportEnded
	}
	return s
}

// Release is the server's name and version.
func (s Server) Release() string { return strings.TrimSpace(s.Name + " " + s.Version) }

// SupportInWords is the state of the support, with its reason.
func (s Server) SupportInWords() string { return s.Support + ": " + s.Reason }

func (s Server) checkSupport() Check {
	c := Check{Title: "The server's release gets security fixes", State: Unchecked, Reason: s.Release() + ": " + s.Reason}
	switch s.Support {
	case Supported:
		c.State = Passes
	case SupportEnded:
		c.State = Fails
	}
	return c
}

// checkTemplates finds a release that ignores the setting which a control has seen in its configuration.
func (s Server) checkTemplates(product string) Check {
	c := Check{Title: "The server's release can deny slashes in templated paths", State: Unchecked, Reason: "the server's release is unknown"}
	version, isRelease := release.Parse(s.Version)
	if !isRelease {
		return c
	}
	able, since := release.DeniesSlashes(product, version)
	if !able {
		c.State = Fails
		c.Reason = s.Release() + " cannot, whatever its configuration says; upgrade to " + since
		return c
	}
	c.State = Passes
	c.Reason = ""
	return c
}
