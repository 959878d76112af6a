//go:build boot && slow

package boot

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// admin uses the operator's API of a site's node.
type admin struct {
	nodeops.Runner
	nodes   []*nodeclient.Node // only that node
	session *nodeclient.Session
}

func (s site) newAdmin(t *testing.T) admin {
	t.Helper()
	access := imagelab.Access{Authority: s.authority, Hosts: []string{s.lease.Host()}, Proxy: must.Get(s.segment.Proxy()), Operators: s.operators}
	dir := t.TempDir()
	path := filepath.Join(dir, "context.yaml")
	must.NoError(t, os.WriteFile(filepath.Join(dir, "ca.pem"), s.authority.CA(), 0o600))
	must.NoError(t, access.WriteContext(path))
	session := must.Get(nodeclient.Open(path, ""))
	t.Cleanup(session.Close)
	progress := func(_ *nodeclient.Node, sentence string) { t.Log(time.Now().Format(time.TimeOnly), sentence) }
	return admin{
		Runner:  nodeops.Runner{Progress: progress, Wait: bootTimeout, Pace: 3 * time.Second},
		nodes:   must.Get(session.Nodes(access.Hosts...)),
		session: session,
	}
}

// survey waits until the operator's API answers.
func (a admin) survey(t *testing.T) (member nodeops.Member) {
	t.Helper()
	eventually.Succeeds(t, "the operator's API answers", answerTimeout, func() error {
		member = nodeops.SurveyAll(t.Context(), a.nodes, messages.SurveyParameters{})[0]
		return member.Err
	})
	return member
}

// status waits until the node knows the state of its server.
func (a admin) status(t *testing.T) (status operator.NodeStatus) {
	t.Helper()
	eventually.Succeeds(t, "the node has a status", answerTimeout, func() (err error) {
		status, err = nodeclient.Status(t.Context(), a.nodes[0])
		if err == nil && status.Server.State == operator.ServerUnknown {
			return fmt.Errorf("the status has the problems %q", status.Problems)
		}
		return err
	})
	return status
}

// turn runs an operation that stops the server.
func (a admin) turn(t *testing.T, operation string, parameters func(messages.StopParameters) any) {
	t.Helper()
	changes, err := a.InTurn(t.Context(), a.nodes, nodeops.Turn{Operation: operation, RiskQuorum: true, Parameters: parameters})
	must.NoError(t, err)
	requireChanged(t, changes...)
}

func requireChanged(t *testing.T, changes ...nodeops.Change) {
	t.Helper()
	for _, c := range changes {
		if c.Err != nil {
			t.Fatalf("%s: %v", c.Node.Address, c.Err)
		}
		t.Logf("%s: %+v", c.Node.Address, c.Result)
	}
}

// requireGateLog asks the node for its status and for the log of its gate, which must contain a text.
func (a admin) requireGateLog(t *testing.T, text string) {
	t.Helper()
	if _, err := nodeclient.Status(t.Context(), a.nodes[0]); err != nil {
		t.Errorf("status: %v", err)
	}
	var log strings.Builder
	query := diagnose.Query{Units: []string{"hostcheck-gate.service"}}
	_, err := nodeclient.Call[json.RawMessage](t.Context(), a.nodes[0], operator.Logs, query, collectIn(&log))
	if err != nil || !strings.Contains(log.String(), text) {
		t.Errorf("logs: %v; want %q in %s", err, text, &log)
	}
}

// collectIn returns the options of a call that writes all that the node sends to a buffer.
func collectIn(buffer *strings.Builder) nodeclient.Options {
	return nodeclient.Options{Data: buffer, Item: func(item json.RawMessage) error {
		_, err := buffer.Write(item)
		return err
	}}
}
