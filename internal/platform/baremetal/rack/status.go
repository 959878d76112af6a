package rack

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

// Status is the state of one machine. What could not be read is empty, and Problems says why.
type Status struct {
	Name         string `json:"name"`
	Address      string `json:"address"`
	Power        string `json:"power,omitempty"` // "on", "off", or another word of the BMC
	NodeID       string `json:"node_id,omitempty"`
	Image        string `json:"image,omitempty"`
	ImageVersion string `json:"image_version,omitempty"`
	RootHash     string `json:"root_hash,omitempty"`
	Verdict      string `json:"verdict,omitempty"`
	Server       string `json:"server,omitempty"` // as in "imagebuild node status"
	RaftRole     string `json:"raft_role,omitempty"`
	// Verified says that the node passes verification, and serves as a member of its cluster.
	Verified bool     `json:"verified"`
	Notices  []string `json:"notices,omitempty"`
	Problems []string `json:"problems,omitempty"`
}

// Status returns the state of the named machines, or of all.
func (r *Rack) Status(ctx context.Context, names ...string) ([]Status, error) {
	machines, done, err := r.observe(ctx, names)
	if err != nil {
		return nil, err
	}
	defer done()
	var all []Status
	for _, m := range machines {
		all = append(all, m.status())
	}
	return all, nil
}

func (m *machine) status() Status {
	s := Status{Name: m.Name, Address: m.Address, Power: strings.ToLower(string(m.hardware.Power)), Notices: m.notices()}
	for _, err := range []error{m.recordErr, m.bmcErr, m.checkIdentity()} {
		if err != nil {
			s.Problems = append(s.Problems, hints.Render(err))
		}
	}
	if m.node == nil {
		if !m.off() {
			s.Problems = append(s.Problems, "cannot ask the node: "+hints.Render(m.nodeErr))
		}
		return s
	}
	n := m.node
	s.NodeID, s.Image, s.ImageVersion, s.RootHash = n.NodeID, n.Image.Name, n.Image.Version, n.Image.RootHash
	s.Server, s.RaftRole = n.Server.State, n.Server.Role
	if n.Verdict != nil {
		s.Verdict = n.Verdict.Verdict
	}
	if lacks := m.lacks(n); lacks != "" {
		s.Problems = append(s.Problems, lacks)
	} else {
		s.Verified = true
	}
	return s
}

// notices are the differences from the inventory that "up" does not act on.
func (m *machine) notices() (notices []string) {
	if len(m.hardware.MACs) > 0 && !m.lists(m.MAC) {
		notices = append(notices, "the BMC does not list the MAC address "+m.MAC+", which is usual only for an add-in card")
	}
	if m.node == nil {
		return notices
	}
	if hash := m.node.Image.RootHash; hash != "" && hash != m.rack.RootHash {
		notices = append(notices, "the node runs another image than the inventory names")
	}
	if digest := m.node.ConfigDigest; digest != "" && digest != m.configDigest {
		notices = append(notices, "the node uses another node.hcl than the inventory describes")
	}
	return notices
}

// lacks says what keeps a node from being a verified member, or returns "".
func (m *machine) lacks(n *operator.NodeStatus) string {
	c := m.Config
	expected := readiness.Expectation{Address: m.Address, Cluster: c.ClusterName, NeedsSignature: c.IssuesCertificates,
		Bootstraps: c.Bootstrap != nil, LogsIn: c.Auth != nil, MayBeSpare: c.License != nil}
	if c.Seal.Type == "shamir" {
		expected.SealedAdvice = sealedAdvice
	}
	return expected.NotReadyReason(n)
}
