package netconf

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/text"
)

// StatePath contains the [State]. The file does not exist on a node that has the network of its image.
const StatePath = "/run/hostcheck/network.json"

// maxState is more than the largest node.hcl and a platform's data take together.
const maxState = 1 << 20

// State is the network that hostcheck has set up in this boot.
type State struct {
	Network  *Network `json:"network"`            // in effect; never nil
	Block    *Network `json:"block,omitempty"`    // of node.hcl
	Platform *Network `json:"platform,omitempty"` // the platform's network data
	// Changing means that a change has begun, so that the interfaces may be neither as described nor as intended.
	Changing bool `json:"changing,omitempty"`
	// Refused says why the platform's network data, or an interface, address or route in them, are not used.
	Refused string `json:"refused,omitempty"`
	// Notes list the details of these data that were adapted or left out.
	Notes []string `json:"notes,omitempty"`
}

// Merge sets the network in effect: that of node.hcl, and the platform's for the parts that node.hcl leaves out.
func (s *State) Merge() {
	n, platform := *cmp.Or(s.Block, &Network{}), cmp.Or(s.Platform, &Network{})
	n.Hostname = cmp.Or(n.Hostname, platform.Hostname)
	// The platform's servers may be unreachable from other networks than the platform's.
	if len(n.Interfaces()) == 0 {
		n.Ethernets, n.Bonds, n.VLANs = platform.Ethernets, platform.Bonds, platform.VLANs
		n.OthersUseDHCP = platform.OthersUseDHCP
		n.Nameservers = cmp.Or(n.Nameservers, platform.Nameservers)
		if len(n.NTPServers)+len(n.NTSServers) == 0 {
			n.NTPServers, n.NTSServers = platform.NTPServers, platform.NTSServers
		}
	}
	s.Network = &n
}

// ReadState returns nil if there is no state.
func ReadState(root string) (*State, error) {
	return DecodeState(text.ReadFileUpTo(filepath.Join(root, StatePath), maxState))
}

// DecodeState takes the result of reading [StatePath]. It returns nil if the file does not exist.
func DecodeState(content []byte, err error) (*State, error) {
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	s := &State{}
	if err == nil {
		err = json.Unmarshal(content, s)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", StatePath, err)
	}
	s.Network = cmp.Or(s.Network, &Network{})
	return s, nil
}
