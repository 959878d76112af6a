package messages

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// ReloadParameters are those of [operator.Reload].
type ReloadParameters struct {
	StopParameters
	// Only an admin may set these four.
	Content     []byte             `json:"content,omitempty"`  // a node.hcl to use instead of the source's
	Forget      bool               `json:"forget,omitempty"`   // return to the source's node.hcl
	NoProof     bool               `json:"no_proof,omitempty"` // keep the change even if it shuts somebody out
	Credentials credential.Request `json:"credentials,omitzero"`

	// Confirm has the node send a [Challenge], and return to the previous node.hcl unless a [Verdict] accepts the change.
	Confirm bool `json:"confirm,omitempty"`
	// MembersConnect says that the verdict includes new connections of the other members.
	MembersConnect bool `json:"members_connect,omitempty"`
	// Move says that Content gives the node another address. The server stays stopped, because the other members do not know
	// that address yet. No [Challenge] could reach the client, so this is the token of its [Verdict].
	Move string `json:"move,omitempty"`
	// Vouchers are the client's signatures of Content, and of the node.hcl in use.
	Vouchers map[configsig.Purpose]*configsig.Voucher `json:"vouchers,omitempty"`
}

// Validate checks the parameters.
func (p ReloadParameters) Validate() error {
	switch {
	case len(p.Content) > node.MaxConfigSize:
		return fmt.Errorf("node.hcl is %d bytes, the maximum is %d", len(p.Content), node.MaxConfigSize)
	case p.Forget && p.Content != nil:
		return errors.New("a reload cannot both use a file and forget it")
	case p.Confirm && p.NoProof:
		return errors.New("a reload cannot both wait for a proof and do without one")
	case p.Move != "" && (p.Content == nil || !p.Confirm):
		return errors.New("a move needs a node.hcl, and the client's confirmation")
	}
	return p.Credentials.Check(seed.Credentials())
}

// Challenge is the item that [operator.Reload] sends when the change is in effect, and the node waits for the verdict.
type Challenge struct {
	Token  string `json:"token"`
	Sealed bool   `json:"sealed,omitempty"` // the server does not listen on its cluster port
}

// Verdict are the parameters of [operator.Confirm], which the client requests on a new connection.
type Verdict struct {
	Token     string `json:"token"`               // of the [Challenge]
	Objection string `json:"objection,omitempty"` // what is worse than before; empty: nothing is
}

// MaxObjection is the number of characters in an objection that a node accepts.
const MaxObjection = 2000

// Validate checks the parameters.
func (v Verdict) Validate() error {
	if v.Token == "" || len([]rune(v.Objection)) > MaxObjection {
		return fmt.Errorf("a verdict needs a token, and an objection of at most %d characters", MaxObjection)
	}
	return nil
}

// ConnectParameters are those of [operator.Connect], whose result is a list of links. The client cannot name an
// address, so it cannot use the node to explore the node's network.
type ConnectParameters struct {
	Member string `json:"member"` // a node id in the Raft configuration
}

// ListensToMembers reports whether a server in this condition has opened its cluster port.
func ListensToMembers(c cluster.Condition) bool { return c.Serves() || c == cluster.Leaderless }
