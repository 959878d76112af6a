package lab

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// Status is the state of a cluster, as seen from outside.
type Status struct {
	Image            string       `json:"image"` // "strongroom-vault 0.1.0"
	Seal             string       `json:"seal"`
	Initialised      bool         `json:"initialised"`
	Healthy          bool         `json:"healthy"`           // as autopilot reports it
	FailureTolerance int          `json:"failure_tolerance"` // as autopilot reports it
	Nodes            []NodeStatus `json:"nodes"`
}

// NodeStatus is the state of one node.
type NodeStatus struct {
	Name    string `json:"name"`
	State   string `json:"state"`             // "off", "booting", "running", "cut"
	Verdict string `json:"verdict,omitempty"` // "pass at run"; the last one that could be read
	Role    string `json:"role"`              // in the Raft configuration: "leader", "follower", "non-voter", "none"; "unknown" when no node responds
	Join    string `json:"join,omitempty"`    // the agent's join state: "ready", "refused", …
	NodeID  string `json:"node_id,omitempty"`
	Address string `json:"address"`          // on the lab's network
	API     string `json:"api,omitempty"`    // on the host's loopback
	Report  string `json:"report,omitempty"` // URL
	Console string `json:"console"`          // file
}

// IsOff reports whether no machine has power.
func (s Status) IsOff() bool {
	return !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.State != StateOff })
}

// States of a node.
const (
	StateOff     = "off"
	StateBooting = "booting"
	StateRunning = "running"
	StateCut     = "cut"
)

// WriteStatus writes the status as a table.
func WriteStatus(w io.Writer, s Status) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tSTATE\tVERDICT\tRAFT\tJOIN\tAPI\tREPORT")
	for _, n := range s.Nodes {
		api := n.API
		if api != "" {
			api = "https://" + api
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", n.Name, n.State, dash(n.Verdict), dash(n.Role), dash(n.Join), dash(api), dash(n.Report))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	cluster := "not initialised"
	switch {
	case s.IsOff():
		cluster = "off"
	case s.Healthy:
		cluster = fmt.Sprintf("healthy, failure tolerance %d", s.FailureTolerance)
	case s.Initialised:
		cluster = "not healthy"
	}
	_, err := fmt.Fprintf(w, "\nimage %s; seal %s; cluster %s\n", dash(s.Image), dash(s.Seal), cluster)
	return err
}

func dash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}
