package imagelab

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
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

// statusTimeout limits the requests for one node's report and metrics together.
const statusTimeout = 20 * time.Second

// Status queries every node.
func (c *Cluster) Status(ctx context.Context) Status {
	s := Status{
		Image: c.manifest.Name + " " + c.manifest.Version, Seal: c.options.Seal,
		Initialised: c.Keys().Initialised(), Nodes: make([]NodeStatus, len(c.members)),
	}
	peers, err := c.Peers(ctx)
	known := err == nil
	if autopilot, err := c.Autopilot(ctx); err == nil {
		s.Healthy, s.FailureTolerance = autopilot.Healthy, autopilot.FailureTolerance
	}
	var group sync.WaitGroup
	for i, m := range c.members {
		group.Add(1)
		go func() {
			defer group.Done()
			s.Nodes[i] = m.status(ctx)
			switch peer, ok := m.PeerOf(peers); {
			case s.Initialised && !known:
				s.Nodes[i].Role = "unknown"
			case !ok:
				s.Nodes[i].Role = "none"
			case peer.Leader:
				s.Nodes[i].Role = "leader"
			case peer.Voter:
				s.Nodes[i].Role = "follower"
			default:
				s.Nodes[i].Role = "non-voter"
			}
		}()
	}
	group.Wait()
	return s
}

func (m *Member) status(ctx context.Context) NodeStatus {
	s := NodeStatus{Name: m.name, State: StateOff, Address: m.Lease().Address.String(), Console: m.ConsoleLog()}
	n := m.Running()
	if n == nil {
		return s
	}
	s.API = n.Address(m.cluster.services.API)
	s.Report = "https://" + n.Address(m.cluster.services.Telemetry) + "/report"
	m.mu.Lock()
	document := m.report
	m.mu.Unlock()
	switch {
	case n.IsCut():
		s.State = StateCut
	case document == nil:
		s.State = StateBooting
	default:
		s.State = StateRunning
	}
	if !n.IsCut() {
		ctx, cancel := context.WithTimeout(ctx, statusTimeout)
		defer cancel()
		if newer, _, err := n.Report(ctx); err == nil {
			document = newer
		}
		if metrics, err := n.Metrics(ctx); err == nil {
			s.Join = StateSet(metrics, "hostcheck_join_state")
		}
	}
	if document != nil {
		if s.State == StateBooting {
			s.State = StateRunning // it has rebooted, and nobody has waited for its verdict
		}
		s.Verdict = fmt.Sprintf("%s at %s", document.Verdict, document.Stage)
		s.NodeID = document.Host.NodeID
	}
	return s
}

// StateSet reads the current state of an OpenMetrics StateSet.
func StateSet(page []byte, name string) string {
	for lines := bufio.NewScanner(bytes.NewReader(page)); lines.Scan(); {
		rest, ok := strings.CutPrefix(lines.Text(), name+"{"+name+`="`)
		if state, value, found := strings.Cut(rest, `"} `); ok && found && value == "1" {
			return state
		}
	}
	return ""
}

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
