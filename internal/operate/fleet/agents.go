package fleet

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// Agent is the agent of one node.
type Agent struct {
	Name    string
	Address string // HOST:PORT
}

const agentTimeout = 30 * time.Second

// FromAgents asks the agents of one cluster for their current reports. An agent that fails is a node with a Problem.
func FromAgents(ctx context.Context, transport http.RoundTripper, cluster string, agents []Agent, known map[string]Control) (*Fleet, error) {
	client := &http.Client{Transport: transport, Timeout: agentTimeout}
	reports := make([]*report.Document, len(agents))
	errs := make([]error, len(agents))
	var asking sync.WaitGroup
	for i, a := range agents {
		asking.Go(func() { reports[i], errs[i] = a.fetch(ctx, client) })
	}
	asking.Wait()

	now := time.Now().UTC()
	f := &Fleet{Source: "the agents of " + cluster, Since: now, At: now}
	controls := map[string]Control{}
	for i, a := range agents {
		if errs[i] != nil {
			problem, _ := hints.Split(errs[i].Error())
			f.Nodes = append(f.Nodes, Node{Name: a.Name, Cluster: cluster, Verdict: Unknown, Problem: problem})
			continue
		}
		n := nodeOf(reports[i])
		n.Name = a.Name
		n.Cluster = cluster
		f.Nodes = append(f.Nodes, n)
		for _, c := range reports[i].Controls {
			controls[c.ID] = Control{c.ID, c.Title, c.Severity}
		}
	}
	for _, c := range controls {
		f.Controls = append(f.Controls, c)
	}
	f.describe(known)
	f.sort()
	return f, ctx.Err()
}

func (a Agent) fetch(ctx context.Context, client *http.Client) (*report.Document, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+a.Address+"/report", nil)
	if err != nil {
		return nil, err
	}
	document, _, err := new(report.Poller).Fetch(client, request)
	return document, err
}
