package twoyears

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/nodestatus"
	"github.com/strongroom/strongroom/internal/agent/operator/shareapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/pgpkey"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// pgpKey serves all rekeys, because it takes long to make.
var pgpKey = sync.OnceValues(func() (public, private []byte) {
	public, private, err := pgpkey.NewEphemeral("strongroom")
	must.Do(err)
	return public, private
})

func (n *machine) operations() worker.Handlers {
	all := worker.Handlers{
		operator.Status:             locked(n, n.status),
		operator.Survey:             locked(n, n.survey),
		operator.Reload:             locked(n, n.reload),
		operator.Restart:            locked(n, n.restart),
		operator.RequestCertificate: locked(n, n.requestCertificate),
		operator.InstallCertificate: locked(n, n.installCertificate),
		operator.Snapshot:           func(ctx context.Context, call *worker.Call) (any, error) { return n.backUp(ctx, call) },
	}
	forHolders := &shareapi.Node{Root: n.root, Product: "vault", Joiner: n.joiner, Backup: n.backUp}
	forHolders.Data = func(context.Context, raftdata.Request) (raftdata.State, error) {
		defer n.model.lock()()
		return raftdata.State{Keys: n.requiredKeys()}, nil
	}
	forHolders.NewKey = func() ([]byte, []byte, error) {
		public, private := pgpKey()
		return public, slices.Clone(private), nil
	}
	archivist := backupapi.Archivist{Memory: n.memory(), Open: func() (string, []snapshot.Sink, error) { return "prod", n.sinks(), nil }}
	for name, handle := range forHolders.Handlers() {
		all[name] = func(ctx context.Context, call *worker.Call) (any, error) {
			answer, err := handle(ctx, call)
			defer n.model.lock()()
			n.outdateShares()
			return answer, err
		}
	}
	maps.Copy(all, archivist.Handlers())
	return all
}

func locked[P, R any](n *machine, operation func(P) (R, error)) worker.Handler {
	return worker.Handle(func(_ context.Context, _ *worker.Call, parameters P) (R, error) {
		defer n.model.lock()()
		return operation(parameters)
	})
}

func (n *machine) joiner() (*cluster.Joiner, error) {
	defer n.model.lock()()
	identity := n.config.Identity
	identity.NodeID = n.NodeID
	identity.ClusterName = n.config.Cluster.Name
	noLogin := cluster.NewSession(reference.Secret{}, func() *node.Auth { return nil }, nil)
	return cluster.New(cluster.Options{Identity: identity, Local: identity.APIAddr, Transport: n, Session: noLogin, Log: noLog}), nil
}

func (n *machine) status(struct{}) (s operator.NodeStatus, err error) {
	s = operator.NodeStatus{Node: n.here(), Time: time.Now(), Image: n.image, Server: operator.ServerStatus{State: string(n.condition())}}
	if n.certificate == nil {
		return s, nil
	}
	s.Cluster = n.config.Cluster.Name
	s.APIAddr = n.config.APIAddr
	s.ConfigDigest = node.Digest(n.files[seed.Config])
	s.InForce = operator.InForce{Revoked: n.config.Operator.Revoked, Credentials: credential.VersionsIn(n.files[seed.Config])}
	s.Certificate = &operator.Validity{NotBefore: n.certificate.Leaf.NotBefore, NotAfter: n.certificate.Leaf.NotAfter}
	if n.isReloading {
		s.Notices = []string{node.ReloadNotice}
	}
	s.GateOpen = true
	s.Gate = &operator.Verification{Verdict: "pass", Stage: "boot", Time: n.booted}
	s.Verdict = &operator.Verification{Verdict: "pass", Stage: "run", Time: s.Time}
	if n.canLogIn(roles.AgentRole) {
		s.Verdict.Stage = "member"
	}
	if n.condition() == cluster.AwaitsKeys {
		s.Server.State = operator.ServerSealed
		s.Server.Unseal = &operator.UnsealStatus{Progress: len(n.given), Required: n.sealInUse().threshold()}
	}
	if n.seal != nil {
		s.Members = &operator.Members{Current: n.condition().Serves()}
		for _, member := range n.data.members {
			s.Members.List = append(s.Members.List, operator.Member{NodeID: member.NodeID, Host: member.Address, Voter: true})
		}
	}
	for _, name := range []string{"tls.ca", "operator.ca"} {
		cas := must.Get(certificates.Parse(n.files["strongroom."+name]))
		s.Expiry = append(s.Expiry, expiry.Entry{Name: name}.Bundle(cas, nil)...)
	}
	s.Backups = n.memory().Status(n.config.Snapshot)
	s.Shares, err = n.readShares()
	s.Shares.Required = n.requiredKeys()
	return s, err
}

// outdateShares has the next status read the shares again, which is its most expensive part.
func (n *machine) outdateShares() {
	n.readShares = sync.OnceValues(func() (operator.SharesStatus, error) { return nodestatus.ReadShares(n.root) })
}

func (n *machine) survey(messages.SurveyParameters) (messages.Survey, error) {
	name := n.config.Cluster.Name
	return messages.Survey{Node: n.here(), Cluster: name, Condition: n.condition(), Seal: n.sealType(), APIAddr: n.config.APIAddr,
		ConfigDigest: node.Digest(n.files[seed.Config]), Credentials: &credential.State{Cluster: name}}, nil
}

func (n *machine) outcome(summary string) (messages.Outcome, error) {
	return messages.Outcome{NodeID: n.NodeID, Condition: n.condition(), Summary: summary}, nil
}

func (n *machine) reload(p messages.ReloadParameters) (messages.Outcome, error) {
	if p.Content != nil {
		config, err := parseConfig(p.Content)
		if err != nil {
			return messages.Outcome{}, err
		}
		if !slices.Equal(config.Operator.Clients, n.config.Operator.Clients) {
			return messages.Outcome{}, operator.Errorf(operator.Refused, "", "the new node.hcl would shut this client out")
		}
		n.config = config
		n.files[seed.Config] = p.Content
	}
	maps.Copy(n.files, p.Credentials.Values)
	n.isReloading = false
	return n.outcome("reloaded")
}

func (n *machine) restart(messages.StopParameters) (messages.Outcome, error) {
	n.stopServer()
	n.booted = time.Now()
	return n.outcome("restarted")
}

func signingRequest(key crypto.Signer) string {
	request := must.Get(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key))
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: request}))
}

func (n *machine) requestCertificate(struct{}) (messages.SigningRequest, error) {
	names, _ := n.config.FixedNames()
	return messages.SigningRequest{Cluster: n.config.Cluster.Name, Request: signingRequest(n.tlsKey), Names: names,
		CA: string(n.files[node.CredentialCA]), Current: string(certificates.Encode(n.chain()))}, nil
}

func (n *machine) installCertificate(p messages.InstallParameters) (messages.Outcome, error) {
	n.install([]byte(p.Chain))
	return n.outcome("installed the certificate")
}

func (n *machine) memory() backupapi.Memory { return backupapi.Memory{Root: n.root} }

func (n *machine) sinks() []snapshot.Sink {
	if block := n.config.Snapshot.Sinks[0]; block.Type != "file" {
		return []snapshot.Sink{must.Get(snapshot.OpenSink(block, reference.Reader{Given: maps.Clone(n.files)}, nil))}
	}
	return []snapshot.Sink{snapshot.File{Directory: filepath.Join(n.root, "snapshots")}}
}

func (n *machine) backUp(ctx context.Context, _ *worker.Call) (snapshot.Result, error) {
	time.Sleep(time.Second) // The names of archives have no fractions.
	unlock := n.model.lock()
	c := n.config.Snapshot
	taker := snapshot.Taker{Options: snapshot.Options{Source: n, Sinks: n.sinks(), Recipients: c.Recipients, Every: c.Every,
		Retention: snapshot.Retention{For: c.KeepFor, Least: c.KeepLeast, Most: c.KeepMost}, Escrow: certificates.EscrowOf(n.chain()...),
		ClusterName: n.config.Cluster.Name, Lineage: n.lineage(), NodeID: n.NodeID, Server: "vault", Now: time.Now, Log: noLog}}
	unlock()
	taken, err := taker.Run(ctx, true)
	return taken, errors.Join(err, n.memory().NoteRun(taken))
}

// State implements [snapshot.Source].
func (n *machine) State(context.Context) (cluster.SourceState, error) {
	defer n.model.lock()()
	if n.condition() != cluster.Active || !n.canLogIn(roles.SnapshotRole) {
		return cluster.SourceState{}, errors.New("the node is not active, or cannot log in")
	}
	return cluster.SourceState{Unsealed: true, Active: true, Since: n.bootID, Version: serverVersion, ClusterID: n.clusterID(),
		ClusterName: n.config.Cluster.Name, Seal: n.sealType()}, nil
}

// Open implements [snapshot.Source].
func (n *machine) Open(context.Context) (io.ReadCloser, error) {
	defer n.model.lock()()
	all := n.data.entries.encrypt(n.data.rootKey)
	maps.Copy(all, n.seal)
	return io.NopCloser(all.snapshot()), nil
}
