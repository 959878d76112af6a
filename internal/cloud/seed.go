package cloud

import (
	"context"
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// Channel is a way in which a platform hands files to a machine without a network. It is read after all other sources
// of node.hcl, and it never names the machine, because nodes that already ran on the platform must not change.
type Channel struct {
	// Label is the label of the platform's volumes, in any case. FromVolume interprets the files of such a volume.
	Label      string
	FromVolume func(files map[string][]byte) (Seed, error)
	// Read asks the hypervisor, also for the credentials with these names. On a machine of another platform, or if
	// nothing is set, it returns [ErrNotFound].
	Read func(m *Machine, credentials []string) (Seed, error)
}

// Seed is what a [Channel] has for a machine.
type Seed struct {
	Source string // for messages; the reader of a volume sets it
	// Files are named as on a NoCloud volume: "user-data", "vendor-data", "node.hcl", and credentials by their names.
	Files map[string][]byte
	// Network converts the network data. It is a function so that nothing is parsed before the signature is checked.
	// Together with an error, it returns the part that it could convert.
	Network func() (Network, error)
}

// Network is a platform's network data.
type Network struct {
	netconf.Network
	Notices []string `json:"notices,omitempty"` // what was left out, because the node works without it
	// NewForm names something in the data that a node may have refused when it was installed, so that its stored address is from DHCP.
	NewForm string `json:"new_form,omitempty"`
}

// ChannelOf returns the channel whose volumes have a label, or nil.
func (ps Providers) ChannelOf(label string) *Channel {
	for _, p := range ps {
		if p.Channel != nil && p.Channel.FromVolume != nil && strings.EqualFold(p.Channel.Label, label) {
			return p.Channel
		}
	}
	return nil
}

// LastResort returns node.hcl from the first [Provider.LastResort] that has one, or [ErrNotFound].
func (ps Providers) LastResort(ctx context.Context, m *Machine, limit int64) (Document, error) {
	for _, p := range ps {
		if p.LastResort == nil || !p.LastResort.Detect(m) {
			continue
		}
		if d, err := p.LastResort.UserData(ctx, m, limit); !errors.Is(err, ErrNotFound) {
			return d, err
		}
	}
	return Document{}, ErrNotFound
}
