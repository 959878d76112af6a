package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node"
)

// seedPath contains what [Sources.Collect] has found. The agent can read it, so it contains no credential.
const seedPath = "/run/hostcheck/seed.json"

// collected is the content of seedPath.
type collected struct {
	Config      Document    `json:"config"`
	Credentials []string    `json:"credentials"` // names
	Secrets     SeedSecrets `json:"secrets,omitzero"`
	// Network is set only together with Config. NetworkError is the reason why the data, or a part of them, could
	// not be converted.
	Network       *cloud.Network `json:"network"`
	NetworkSource string         `json:"network_source"`
	NetworkError  string         `json:"network_error"`
	// Conflict says that seeds contradict each other, so that none is used.
	Conflict string `json:"conflict"`
	// Ignored lists what was found and not used, with the reasons.
	Ignored []string `json:"ignored"`
}

// collected returns nil if Collect has not run.
func (s *Sources) collected() (*collected, error) {
	content, err := text.ReadFile(s.path(seedPath))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	c := &collected{}
	if err == nil {
		err = json.Unmarshal(content, c)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", seedPath, err)
	}
	return c, nil
}

// seed returns the node.hcl that Collect has found.
func (s *Sources) seed(context.Context) (Document, error) {
	c, err := s.collected()
	switch {
	case err != nil:
		return Document{}, err
	case c != nil && c.Conflict != "":
		return Document{}, hints.With(errors.New(c.Conflict), "remove one of the two")
	case c == nil || c.Config.Content == nil:
		return Document{}, errNotFound
	}
	return c.Config, nil
}

// ignoredSeeds returns lines for the error that says that there is no node.hcl.
func (s *Sources) ignoredSeeds() (lines string) {
	if c, _ := s.collected(); c != nil {
		for _, reason := range c.Ignored {
			lines += "\n" + reason
		}
	}
	return lines
}

// lastResort reads node.hcl from a metadata service that ranks below the seeds. The service stands in for a volume,
// so it is not asked if seeds must be signed.
func (s *Sources) lastResort(ctx context.Context) (Document, error) {
	keys, err := s.SeedKeys()
	if err != nil {
		return Document{}, err
	}
	if len(keys) > 0 {
		return Document{}, errNotFound
	}
	d, err := all.Providers().LastResort(ctx, s.thisMachine(), node.MaxConfigSize)
	switch {
	case errors.Is(err, cloud.ErrNotFound):
		return Document{}, errNotFound
	case err == nil && packed(d.Content) != nil:
		return Document{}, hints.With(fmt.Errorf("%s is a whole seed, which cannot be read over the network", d.Source),
			"create the server with a configuration drive")
	}
	return Document(d), err
}

// Offline returns node.hcl from the first source that needs no network, or an empty document. If that source is a
// seed, it also returns the platform's network data and their source. A node whose node.hcl comes from elsewhere keeps
// DHCP, whatever drive is attached to it. An error that comes with a source concerns only the network data, of
// which the remainder is still returned.
func (s *Sources) Offline(ctx context.Context) (Document, *cloud.Network, string, error) {
	for _, read := range []func(context.Context) (Document, error){s.credential, s.file} {
		d, err := read(ctx)
		if errors.Is(err, errNotFound) {
			continue
		}
		if err == nil {
			d, err = AsText(d)
		}
		return d, nil, "", err
	}
	// Find reports a conflict, unless a source on the network takes precedence.
	c, err := s.collected()
	if err != nil || c == nil || c.Config.Content == nil {
		return Document{}, nil, "", err
	}
	d, err := AsText(c.Config)
	switch {
	case err != nil:
		return d, nil, "", err
	case c.NetworkError != "":
		err = errors.New(c.NetworkError)
		return d, c.Network, c.NetworkSource, hints.With(err, "correct them, or describe the interfaces in node.hcl")
	}
	return d, c.Network, c.NetworkSource, nil
}
