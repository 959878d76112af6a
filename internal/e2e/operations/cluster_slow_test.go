//go:build slow

package operations

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

const config = `cluster { name = "prod" }
api_addr     = "https://{{ GetInterfaceIP \"eth0\" }}:8200"
cluster_addr = "https://{{ GetInterfaceIP \"eth0\" }}:8201"
firewall {
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.0/24"]
  monitoring    = ["10.99.0.1"]
  egress        = ["10.99.0.1"]
}
join {
  leader { address = "https://10.99.0.11:8200" }
  leader { address = "https://10.99.0.12:8200" }
  leader { address = "https://10.99.0.13:8200" }
}
raft { performance_multiplier = 3 }
operator { clients = ["10.99.0.1"] }
snapshot {
  recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  sink "file" {}
}
` + world.SealBlock

// token is that of the agents, the snapshots and the test.
var token = []byte("operations")

// site is a cluster of three, and the people who operate it.
type site struct {
	*world.World
	nodeops.Runner
	t                  testing.TB
	programs, contexts string            // folders
	earlierStarts      [3]int            // of each server, in earlier chapters
	credentials        map[string][]byte // replace those that each machine gets
	machines           []*world.Node
	servers            []*vault.Client
	admin, operator    []*nodeclient.Node
	ca                 *certtest.CA
	operators          pki.Pair
	sessions           map[operator.Role]*nodeclient.Session
	contextFiles       map[operator.Role]string
}

func host(i int) string { return fmt.Sprint(world.Subnet, 11+i) }

// newSite returns nil outside the world's namespaces. variable names the server's program. The nodes have two slots, and
// run an image with the version 1.0.
func newSite(t *testing.T, variable string, options ...func(*site)) *site {
	programs := world.Build(t, "hostcheck", "imagebuild")
	if !world.Enter(t) {
		return nil
	}
	s := &site{World: world.New(t), t: t, programs: programs, contexts: t.TempDir(), sessions: map[operator.Role]*nodeclient.Session{},
		contextFiles: map[operator.Role]string{}}
	s.Runner = nodeops.Runner{Wait: world.Patience, Pace: 250 * time.Millisecond,
		Progress: func(n *nodeclient.Node, sentence string) {
			s.t.Log(time.Now().Format(time.TimeOnly), n.Address, sentence)
		}}
	s.operators = must.Get(pki.New("operators", time.Now().Add(24*time.Hour)))
	s.trust(certtest.NewCA(t, certtest.Today()))
	for _, apply := range options {
		apply(s)
	}
	image := s.NewImage(programs+"/hostcheck", os.Getenv(variable), map[string]string{"slots": "2"})
	for i := range 3 {
		name := fmt.Sprint("node-", i+1)
		m := s.NewNode(name, host(i), image, 256)
		s.InstallSlots(image, name)
		certificate, key := s.ca.Issue(certtest.Today(), host(i))
		credentials := map[string][]byte{node.CredentialConfig: []byte(config), node.CredentialCert: certificate,
			node.CredentialKey: key, node.CredentialCA: s.ca.PEM, node.CredentialOperatorCA: s.operators.Certificate,
			node.CredentialToken: token, "strongroom.snapshot.token": token}
		maps.Copy(credentials, s.credentials)
		m.Provide(credentials)
		m.Start()
		s.machines = append(s.machines, m)
	}
	var made struct {
		Root string `json:"root_token"`
	}
	eventually.Succeeds(s.t, "the cluster is initialised", world.Patience, func() error {
		return s.servers[0].Write(t.Context(), "sys/init", nil, map[string]int{"recovery_shares": 1, "recovery_threshold": 1}, &made)
	})
	s.Write(s.servers[0], []byte(made.Root), "auth/token/create", map[string]any{"id": string(token)})
	s.Write(s.servers[0], token, "sys/storage/raft/autopilot/configuration", map[string]any{"server_stabilization_time": "1s"})
	s.Write(s.servers[0], token, "sys/mounts/strongroom", map[string]any{"type": "kv-v2"})
	s.Write(s.servers[0], token, "strongroom/data/proof", map[string]any{"data": map[string]string{"a": "b"}})
	s.requireWhole()
	return s
}

// trust gives the people new clients, which know only one CA.
func (s *site) trust(ca *certtest.CA) {
	s.ca = ca
	s.servers = nil
	for i := range 3 {
		s.servers = append(s.servers, vault.New(vault.Options{Address: "https://" + host(i) + ":8200",
			CAs: certificates.Pool(ca.PEM), Timeout: time.Minute}))
	}
	s.admin = s.nodesAs(operator.Admin, ca)
	s.operator = s.nodesAs(operator.Operator, ca)
}

func (s *site) nodesAs(role operator.Role, ca *certtest.CA) []*nodeclient.Node {
	own, err := pki.Issue(s.operators, "test", role, time.Now(), 12*time.Hour)
	must.NoError(s.t, err)
	path := filepath.Join(must.Get(os.MkdirTemp(s.contexts, "")), "context.yaml")
	must.NoError(s.t, nodeclient.Update(path, func(f *nodeclient.File) error {
		f.Current, f.Contexts["test"] = "test",
			&nodeclient.Context{ClusterCA: string(ca.PEM), Certificate: string(own.Certificate), Key: string(own.Key)}
		return nil
	}))
	session, err := nodeclient.Open(path, "")
	must.NoError(s.t, err)
	s.sessions[role] = session
	s.contextFiles[role] = path
	nodes, err := session.Nodes(host(0), host(1), host(2))
	must.NoError(s.t, err)
	return nodes
}

func errorOf(changes []nodeops.Change, err error) error {
	for _, c := range changes {
		err = errors.Join(err, c.Err)
	}
	return err
}

func (s *site) requireError(err error, code operator.Code, part string) {
	s.t.Helper()
	if err == nil || operator.ErrorOf(err).Code != code || !strings.Contains(hints.Render(err), part) {
		s.t.Fatalf("got %v, want the code %s and %q", err, code, part)
	}
}

func (s *site) turn(nodes []*nodeclient.Node, operation string, parameters func(messages.StopParameters) any) error {
	return errorOf(s.InTurn(s.t.Context(), nodes, nodeops.Turn{Operation: operation, Parameters: parameters}))
}

func (s *site) survey(raft bool) []nodeops.Member {
	return nodeops.SurveyAll(s.t.Context(), s.admin, messages.SurveyParameters{Raft: raft})
}

// roles returns the index of the active node, and those of the others.
func (s *site) roles() (active int, standbys []int) {
	eventually.Succeeds(s.t, "a node is active", world.Patience, func() error {
		active = slices.IndexFunc(s.survey(false), func(m nodeops.Member) bool { return m.Result.Condition == cluster.Active })
		return map[bool]error{true: errors.New("none is")}[active < 0]
	})
	return active, []int{(active + 1) % 3, (active + 2) % 3}
}

// requireWhole waits until the three nodes are the healthy voters, and have the data.
func (s *site) requireWhole() {
	s.t.Helper()
	eventually.Succeeds(s.t, "the cluster is whole", world.Patience, func() error {
		state, err := s.servers[0].AutopilotState(s.t.Context(), token)
		if err == nil && (!state.Healthy || len(state.Voters) != 3 || len(state.Servers) != 3) {
			err = fmt.Errorf("%+v", state)
		}
		for _, m := range s.survey(false) {
			if !m.Result.Condition.Serves() {
				err = cmp.Or(m.Err, fmt.Errorf("%s is %s", m.Node.Address, m.Result.Condition))
			}
		}
		return cmp.Or(err, s.servers[0].Read(s.t.Context(), "strongroom/data/proof", token, nil))
	})
}

// recover plans and executes a recovery, as soon as no node sees an active node any more.
func (s *site) recover(wish nodeops.Request) (plan nodeops.Plan) {
	s.t.Helper()
	eventually.Succeeds(s.t, "a recovery can be planned", world.Patience, func() (err error) {
		plan, err = nodeops.NewPlan(s.survey(true), wish)
		return err
	})
	s.t.Log(plan.Steps())
	must.NoError(s.t, errorOf(s.Recover(s.t.Context(), plan), nil))
	return plan
}

// starts counts how often a node's server has started in this chapter, including the start before it.
func (s *site) starts(i int) int {
	product := servertest.Product()
	return strings.Count(s.machines[i].Journal("--unit="+product.Unit), product.Name+" server started") - s.earlierStarts[i]
}
