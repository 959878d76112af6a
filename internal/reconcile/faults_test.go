package reconcile

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestWaitShowsTheCauseAndLeadsToTheReplacement(t *testing.T) {
	bootstrap := operator.UnitStatus{Name: operator.BootstrapUnit, Restarting: true, Error: "no bucket"}
	waiting := operator.ServerStatus{State: operator.ServerUninitialized}
	v := clusterdir.View{Nodes: []clusterdir.Node{
		{Name: "a", Status: &operator.NodeStatus{Server: waiting}},
		{Name: "b", Status: &operator.NodeStatus{Server: waiting, Units: []operator.UnitStatus{bootstrap}}},
		{Name: "c", Err: errors.New("no route")},
	}}
	var reasons []string
	for i, n := range v.Nodes {
		v.Nodes[i].Node = &nodeclient.Node{Address: n.Name + ":9811"}
		v.Location.Nodes = append(v.Location.Nodes, n.Name)
		reasons = append(reasons, nodeReason(v, v.Nodes[i]))
	}
	u := &up{observer: newObserver(&clusterdir.Run{Dir: clusterdir.Directory(t.TempDir())})}
	faults := v.Diagnose(u.Dir)
	err := u.timeoutError(t.Context(), v, append(faults.Lines(), unexplained(v, faults, reasons)...))
	if !regexp.MustCompile(`^.*\nOn b, .*no bucket.*\nc: .*no route\n.*--replace-machine c$`).MatchString(hints.Render(err)) {
		t.Error(err)
	}
}

// loggedIn is an admin with a client of the server.
type loggedIn struct {
	clusterdir.Access
	client *vaultclient.Client
}

func (a loggedIn) Login(context.Context, clusterdir.View, string) (*clusterdir.Login, error) {
	return &clusterdir.Login{Client: a.client, Close: func() {}}, nil
}

func TestMemberThatTheClusterReachesIsNotToBeReplaced(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"data": {"failure_tolerance": 0, "servers": {"b": {"healthy": true}, "c": {"healthy": false}},
			"config": {"servers": [{"node_id": "b", "address": "b:8201"}, {"node_id": "c", "address": "c:8201"}]}}}`)
	}))
	defer server.Close()
	client := must.Get(api.NewClient(&api.Config{Address: server.URL, HttpClient: server.Client()}))
	u := newUp(t, "alice")
	u.Access = loggedIn{u.Access, vaultclient.NewClient(client, vaultclient.Options{Timeout: time.Minute})}
	var said string
	u.Say = func(line string) { said += line + "\n" }
	for range 2 {
		u.reportUnreachable(t.Context(), viewOf("active", silent, silent))
	}
	if !regexp.MustCompile(`^.*reports b as healthy.*\n.*--replace-machine c\n$`).MatchString(said) {
		t.Error(said)
	}
}
