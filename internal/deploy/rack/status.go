package rack

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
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
			s.Problems = append(s.Problems, err.Error())
		}
	}
	if m.node == nil {
		if !m.off() {
			s.Problems = append(s.Problems, "cannot ask the node: "+m.nodeErr.Error())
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
	passed := func(v *operator.Verification) bool { return v.Verdict == string(check.Pass) }
	switch state := n.Server.State; {
	case n.ConfigureError != "":
		return "the node cannot apply its node.hcl: " + n.ConfigureError
	case n.Cluster != "" && n.Cluster != m.Config.ClusterName:
		return fmt.Sprintf("the node at %s belongs to the cluster %q", m.Address, n.Cluster)
	case m.lacksCertificate(n):
		return "the node has no valid certificate yet; imagebuild certificate sign gives it one"
	case !n.GateOpen && n.Gate != nil && !passed(n.Gate):
		return "the gate is closed: " + strings.Join(n.Gate.Failing, ", ")
	case n.Join != nil && n.Join.Reason != "" && (n.Join.State == "failed" || n.Join.State == "refused" ||
		n.Join.State == "unfit"):
		return "the node cannot join yet: " + n.Join.Reason
	case state == operator.ServerUninitialized && m.Config.Bootstrap != nil:
		return "the server runs, and is not initialised yet; imagebuild node logs --node " + m.Address +
			" hostcheck-bootstrap.service shows the bootstrap"
	case state == operator.ServerUninitialized:
		return "the server runs, and waits for its cluster to be initialised, or to join it"
	case state == operator.ServerSealed && m.Config.Seal.Type == "shamir":
		return sealedAdvice
	case state != operator.ServerActive && state != operator.ServerStandby:
		return "the node has started, and its server is " + state
	case n.Join != nil && n.Join.State != "ready" && n.Join.State != "off":
		return "the node is joining its cluster"
	case n.Server.Role == "non-voter" && m.Config.License == nil: // Vault Enterprise keeps spares without a vote.
		return "the node has joined, and has no vote yet"
	case n.Verdict == nil || n.Verdict.Stage == control.StageBoot.String() && passed(n.Verdict):
		return "the node has not verified its running server yet"
	case !passed(n.Verdict):
		return "the node does not pass verification: " + strings.Join(n.Verdict.Failing, ", ")
	case m.Config.Auth != nil && n.Verdict.Stage != control.StageMember.String():
		return "the node's agent has not logged in to verify the cluster yet"
	}
	return ""
}
