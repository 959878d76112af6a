package operator

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// Nodes send their reasons as text. This file is the only place that interprets it. The texts here are part of the
// protocol, because released nodes send them, and released clients expect them.

// The errors that a client can recognize with [errors.Is]. A node may append details after a colon.
var (
	ErrNoSnapshotBlock = Errorf(Refused, "add one (see imagebuild help backups)", "node.hcl has no snapshot block")
	ErrNoClusterIssuer = Errorf(Refused, "add it to the tls block (see imagebuild help issuer-cluster)",
		`this node does not make its own key, because its node.hcl has no issuer "cluster"`)
	ErrJournal     = Errorf(Failed, "", "cannot read the journal")
	ErrStillSealed = ErrorOf(keyshares.ErrStillSealed)
)

// Is reports whether a node has answered with the target.
func (e *Error) Is(target error) bool {
	known, ok := target.(*Error)
	return ok && e.Code == known.Code && subject(e.Message) == known.Message
}

// AgentPart is the part of a [NodeStatus] that comes from the agent, including the key shares.
const AgentPart = "agent"

// IsMissing reports whether the node could not read a part of its status.
func (s NodeStatus) IsMissing(part string) bool {
	return slices.ContainsFunc(s.Problems, func(problem string) bool { return subject(problem) == part })
}

// AwaitsFirstCertificate reports whether a new node cannot apply its node.hcl until somebody signs for it.
func (s NodeStatus) AwaitsFirstCertificate() bool {
	return s.Certificate == nil && strings.HasPrefix(subject(s.ConfigureError), "the node waits for a certificate")
}

// RefusesServer reports whether the node has neither joined, bootstrapped nor restored the cluster of its server.
func (s NodeStatus) RefusesServer() bool {
	return s.Join != nil && s.Join.Reason == cluster.ForeignReason
}

// HasLeft reports whether the node's cluster has confirmed its removal.
func (s NodeStatus) HasLeft() bool {
	return s.Join != nil && s.Join.Reason == cluster.RemovedReason
}

// subject returns a message without its details.
func subject(message string) string {
	before, _, _ := strings.Cut(message, ": ")
	return before
}
