package vmcluster

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/platform/lab"
)

// statusTimeout limits the requests for one node's report and metrics together.
const statusTimeout = 20 * time.Second

// Status queries every node.
func (c *Cluster) Status(ctx context.Context) lab.Status {
	s := lab.Status{
		Image: c.manifest.Name + " " + c.manifest.Version, Seal: c.options.Seal,
		Initialised: c.Keys().Initialised(), Nodes: make([]lab.NodeStatus, len(c.members)),
	}
	peers, err := c.Peers(ctx)
	known := err == nil
	if autopilot, err := c.Autopilot(ctx); err == nil {
		s.Healthy = autopilot.Healthy
		s.FailureTolerance = autopilot.FailureTolerance
	}
	var group sync.WaitGroup
	for i, m := range c.members {
		group.Go(func() {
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
		})
	}
	group.Wait()
	return s
}

func (m *Member) status(ctx context.Context) lab.NodeStatus {
	s := lab.NodeStatus{Name: m.name, State: lab.StateOff, Address: m.Lease().Address.String(), Console: m.ConsoleLog()}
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
		s.State = lab.StateCut
	case document == nil:
		s.State = lab.StateBooting
	default:
		s.State = lab.StateRunning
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
		if s.State == lab.StateBooting {
			s.State = lab.StateRunning // it has rebooted, and nobody has waited for its verdict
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
