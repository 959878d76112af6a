package mistakes

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/change"
	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

const enrolleeConfig = `cluster { name = "prod" }
api_addr     = "https://node.example:8200"
cluster_addr = "https://node.example:8201"
firewall { cluster_peers = ["127.0.0.1"] }
operator { clients = ["127.0.0.1"] }
`

// enrollee is a node with issuer "cluster". Its operations and hostcheck configure are real, and it plays systemd.
type enrollee struct {
	t                  *testing.T
	options            configure.Options
	root, intermediate *certtest.CA
	member             *nodetest.Issuer

	presented []byte // by the server; nil: it is down
	stepsLeft int    // requests to systemd until the power is cut
}

type noFirewall struct{ firewall.Firewall }

func (noFirewall) Replace([]firewall.Set) error { return nil }

func newEnrollee(t *testing.T) *enrollee {
	year := certtest.Validity{From: time.Now().AddDate(0, 0, -2), Until: time.Now().AddDate(1, 0, 0)}
	n := &enrollee{t: t, root: certtest.NewCA(t, year)}
	n.intermediate = n.root.Intermediate(year)
	n.member = nodetest.NewIssuer(t, n.root)
	directory := inMemory(t)
	for name, content := range map[string]string{
		node.MembersPath: nodetest.IssuerAsMember,
		"etc/passwd":     fmt.Sprintf("root:x:%d:%d::/:/x\n", os.Getuid(), os.Getgid()),
		"etc/group":      fmt.Sprintf("vault:x:%[1]d:\nhostcheck-operator:x:%[1]d:\n", os.Getgid()),

		"credentials/" + node.CredentialConfig:     enrolleeConfig + world.IssuerBlock("vault.example"),
		"credentials/" + node.CredentialCA:         string(n.root.PEM),
		"credentials/" + node.CredentialOperatorCA: string(certtest.NewCA(t, year).PEM),
	} {
		path := filepath.Join(directory, name)
		must.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	}
	n.options = configure.Options{
		Root: directory, Credentials: directory + "/credentials", Server: server.Products[0], Firewall: noFirewall{},
		Baked: render.Baked{APIPort: n.member.Port, ClusterPort: 8201, OperatorPort: 9811},
		Now:   time.Now, Random: rand.Reader, Log: slog.New(slog.DiscardHandler),
	}
	n.boot()
	return n
}

func (n *enrollee) boot() {
	n.presented = nil
	n.stepsLeft = math.MaxInt
	must.NoError(n.t, os.RemoveAll(n.options.Root+"/run"))
	must.NoError(n.t, os.MkdirAll(n.options.Root+"/run/hostcheck", 0o755))
	if n.Run(n.t.Context(), "hostcheck-configure.service") == nil {
		must.NoError(n.t, n.Run(n.t.Context(), n.options.Server.Unit))
	}
}

func (n *enrollee) stored() []byte {
	return must.Get(keystore.Store{Root: n.options.Root}.Read(keyring.Secret))
}

// call requests an operation of the node's worker.
func (n *enrollee) call(operation string, parameters, result any) error {
	return n.callAs(operator.Operator, n, n.joiner, operation, parameters, result)
}

func (n *enrollee) callAs(role operator.Role, units change.Units, joiner func() (*cluster.Joiner, error),
	operation string, parameters, result any) error {
	changer := &change.Node{Root: n.options.Root, Server: n.options.Server, Units: units, Limits: change.DefaultLimits, Joiner: joiner,
		Data:    func(context.Context, raftdata.Request) (raftdata.State, error) { return raftdata.State{}, nil },
		Connect: func(context.Context, link.Endpoint) link.Link { return link.Link{} }}
	w := worker.Worker{Name: "control", Handlers: changer.Handlers(), Log: n.options.Log,
		Node: func() (operator.Node, error) { return operator.Node{}, nil }}
	ours, theirs := net.Pipe()
	defer ours.Close()
	go w.Serve(n.t.Context(), theirs)
	request := operator.Request{ID: "request", Parameters: must.Get(json.Marshal(parameters))}
	order := operator.Order{Operation: operation, Client: operator.Client{Name: "test", Role: role}, Request: request}
	must.NoError(n.t, json.NewEncoder(ours).Encode(order))
	events := json.NewDecoder(ours)
	var event operator.Event
	for !event.Last() {
		must.NoError(n.t, events.Decode(&event))
	}
	if event.Error != nil {
		return event.Error
	}
	return json.Unmarshal(event.Result, result)
}

func (n *enrollee) joiner() (*cluster.Joiner, error) {
	noAPI := transport(func(*http.Request) (*http.Response, error) { return nil, errors.ErrUnsupported })
	return cluster.New(cluster.Options{Local: n.member.URL, StateDir: n.options.Root, Transport: noAPI, Log: n.options.Log}), nil
}

// step fails once the power is cut.
func (n *enrollee) step() error {
	n.stepsLeft--
	if n.stepsLeft < 0 {
		return errPowerCut
	}
	return nil
}

func (n *enrollee) Run(ctx context.Context, unit string) error {
	err := n.step()
	switch {
	case err != nil:
	case unit == "hostcheck-configure.service":
		_, err = configure.Run(ctx, n.options)
		configure.Record(n.options, err)
	case unit == "hostcheck-renew.service":
		_, err = configure.Renew(ctx, n.options, func(ctx context.Context) error { return n.Reload(ctx, n.options.Server.Unit) })
	case unit == n.options.Server.Unit && n.presented == nil:
		err = n.readCertificate()
	}
	return err
}

func (n *enrollee) readCertificate() (err error) {
	n.presented, err = os.ReadFile(n.options.Root + n.options.Server.Run + "/tls/tls.crt")
	return err
}

func (n *enrollee) Reload(context.Context, string) error {
	if err := n.step(); err != nil || n.presented == nil {
		return err
	}
	return n.readCertificate()
}

func (n *enrollee) Stop(_ context.Context, unit string) error {
	if unit == n.options.Server.Unit {
		n.t.Error("the server was stopped, which seals it")
	}
	return n.step()
}

func (n *enrollee) Restart(ctx context.Context, unit string) error { return n.Stop(ctx, unit) }
func (n *enrollee) Reboot(ctx context.Context) error               { return n.Stop(ctx, n.options.Server.Unit) }

func (n *enrollee) Running(_ context.Context, unit string) (bool, error) {
	return unit == n.options.Server.Unit && n.presented != nil, nil
}
