package fleet

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// Cluster is what a directory and its nodes' statuses say about a cluster.
type Cluster struct {
	Name   string
	Size   int // the number of nodes that it should have
	Agents []Agent
}

// Agent is the agent of one node.
type Agent struct {
	Name    string
	Address string // HOST:PORT
	// State completes "the server is". It is empty if the node has sent no status.
	State           string
	Serves, Foreign bool
	// Clock is the time of the node's status, or zero.
	Clock time.Time
}

// answer is the report of an agent, or why there is none.
type answer struct {
	Agent
	report  *report.Document
	problem string
}

const agentTimeout = 30 * time.Second

// FromAgents asks the agents of one cluster for their current reports, and rates the items of the guide. An agent that
// fails is a node with a Problem.
func FromAgents(ctx context.Context, transport http.RoundTripper, cluster Cluster, guide control.Guide, known map[string]Control) (*Fleet, error) {
	client := &http.Client{Transport: transport, Timeout: agentTimeout}
	answers := make([]answer, len(cluster.Agents))
	var asking sync.WaitGroup
	for i, a := range cluster.Agents {
		asking.Go(func() { answers[i] = a.ask(ctx, client) })
	}
	asking.Wait()
	f := fromAnswers(cluster, answers, guide, time.Now().UTC())
	f.describe(known)
	return f, ctx.Err()
}

func (a Agent) ask(ctx context.Context, client *http.Client) answer {
	document, err := a.fetch(ctx, client)
	if err != nil {
		return answer{Agent: a, problem: hints.Line(err)}
	}
	return answer{Agent: a, report: document}
}

func (a Agent) fetch(ctx context.Context, client *http.Client) (*report.Document, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+a.Address+"/report", nil)
	if err != nil {
		return nil, err
	}
	document, _, err := new(report.Poller).Fetch(client, request)
	return document, err
}

func fromAnswers(cluster Cluster, answers []answer, guide control.Guide, now time.Time) *Fleet {
	answers = distinguish(answers)
	f := &Fleet{Source: "the agents of " + cluster.Name, Since: now, At: now, Audit: audit(cluster, answers, guide, now)}
	controls := map[string]Control{}
	for _, a := range answers {
		n := Node{Verdict: Unknown, Problem: a.problem}
		if a.report != nil {
			n = nodeOf(a.report, now)
			for _, c := range a.report.Controls {
				controls[c.ID] = Control{c.ID, c.Title, c.Severity}
			}
		}
		if a.doubt(now) != "" && n.Verdict == Pass {
			n.Verdict = Unknown
		}
		n.Name = a.Name
		n.Cluster = cluster.Name
		n.State = a.State
		f.Nodes = append(f.Nodes, n)
	}
	for _, c := range controls {
		f.Controls = append(f.Controls, c)
	}
	f.sort()
	return f
}

// distinguish sorts the answers by name, and adds the address to a name that two machines share, as during a replacement.
func distinguish(answers []answer) []answer {
	uses := map[string]int{}
	for _, a := range answers {
		uses[a.Name]++
	}
	sorted := slices.SortedStableFunc(slices.Values(answers), func(a, b answer) int { return natural(a.Name, b.Name) })
	for i, a := range sorted {
		if uses[a.Name] > 1 {
			sorted[i].Name += " at " + a.Address
		}
	}
	return sorted
}
