package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Kind is what refuses, which decides the exit code of hostcheck.
type Kind int

// Kinds of refusals.
const (
	ByGate   Kind = iota + 1 // the host does not pass: exit code 3
	ByJoin                   // the join cannot be done: exit code 4
	ByQuorum                 // of leave: the cluster would lose its quorum
	ByLock                   // of leave: another node is being retired
)

// Hints that several refusals share. An immutable node has no shell, so each begins with what works from a workstation.
const (
	// FailedControlsHint is for a host that does not pass verification.
	FailedControlsHint = "imagebuild node status lists the failed controls, and the agent's /report their fixes; " +
		"with a shell, so does hostcheck verify"
	serverLogHint = "check the server's unit; imagebuild node logs, or journalctl, shows its log"
	resetHint     = "run imagebuild node reset for this node, or wipe the node's data partitions, so that it starts with a new id"
)

// Refusal is the error of a join or leave. A final one lasts until somebody changes something; another may pass by itself.
type Refusal struct {
	Kind       Kind
	Final      bool
	Reason     string
	hint       string
	unfit      bool // the node could not take over as the active node
	foreign    bool // see [Origin]
	lacksLogin bool // as is usual until a new cluster's bootstrap has finished
}

func (r *Refusal) Error() string { return r.Reason }

// ErrorHint is for package hints.
func (r *Refusal) ErrorHint() string { return r.hint }

// refuse returns a final refusal.
func refuse(hint, reason string, args ...any) *Refusal {
	r := failed(hint, reason, args...)
	r.Final = true
	return r
}

// failed returns a refusal that may pass by itself. The hint of an error that the reason quotes with %w follows the given one.
func failed(hint, reason string, args ...any) *Refusal {
	err := fmt.Errorf(reason, args...)
	both := slices.DeleteFunc([]string{hint, hints.Of(err)}, func(h string) bool { return h == "" })
	return &Refusal{Kind: ByJoin, Reason: hints.Line(err), hint: strings.Join(both, "; ")}
}

func asRefusal(err error) *Refusal {
	if r, ok := errors.AsType[*Refusal](err); ok {
		return r
	}
	return failed("", "%w", err)
}
