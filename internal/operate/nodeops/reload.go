package nodeops

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Reload is what the user asks of a reload. [messages.ReloadParameters] describes the fields.
type Reload struct {
	Content     []byte
	Forget      bool
	NoProof     bool
	RiskQuorum  bool
	Credentials credential.Request // without vouchers
	// ContentFor replaces Content for the nodes that have a file of their own.
	ContentFor map[*nodeclient.Node][]byte
	// CredentialsFor replaces Credentials in the same way.
	CredentialsFor map[*nodeclient.Node]credential.Request
}

// ReadNodeConfig reads a node.hcl that is to be sent.
func ReadNodeConfig(file string) ([]byte, error) {
	content, err := text.ReadFileUpTo(file, node.MaxConfigSize)
	if err == nil {
		content, err = text.UTF8(content)
	}
	if err == nil && len(bytes.TrimSpace(content)) == 0 {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	return content, nil
}

// Reload reloads one node after the other. A node keeps its change only if new connections from this client, from the
// other members and to the node's destinations get as far as they did before.
func (r Runner) Reload(ctx context.Context, nodes []*nodeclient.Node, request Reload) ([]Change, error) {
	// The members prove a change even if they are not selected.
	members := sync.OnceValue(func() []*nodeclient.Node { return nodes[0].Cluster(ctx) })
	change := func(ctx context.Context, v NodeStep) Change { return r.reload(ctx, v, request, members()) }
	return r.InTurn(ctx, nodes, Turn{Operation: operator.Reload, RiskQuorum: request.RiskQuorum, Change: change})
}

func (r Runner) reload(ctx context.Context, v NodeStep, request Reload, members []*nodeclient.Node) Change {
	if own, found := request.ContentFor[v.Node]; found {
		request.Content = own
	}
	if own, found := request.CredentialsFor[v.Node]; found {
		request.Credentials = own
	}
	p := messages.ReloadParameters{StopParameters: v.Stop, Content: request.Content, Forget: request.Forget}
	var err error
	if p.Credentials, err = signCredentials(v.Member, request.Credentials); err != nil {
		return Change{Node: v.Node, Err: err}
	}
	if p.Vouchers, err = vouchers(v.Member, request.Content); err != nil {
		return Change{Node: v.Node, Err: err}
	}
	if request.NoProof {
		p.NoProof = true
		return r.ask(ctx, v.Member, operator.Reload, p)
	}
	before, err := observe(ctx, v.Member, members)
	if err != nil {
		return Change{Node: v.Node, Err: err}
	}
	p.Confirm, p.MembersConnect = true, before.includesMembers()
	return r.reloadOnTrial(ctx, v.Member, p, before)
}

// vouchers signs the files that the node may have to keep.
func vouchers(m Member, sent []byte) (map[configsig.Purpose]*configsig.Voucher, error) {
	digests := map[configsig.Purpose]string{}
	if m.Result.ConfigDigest != "" {
		digests[configsig.Previous] = m.Result.ConfigDigest
	}
	if sent != nil {
		digests[configsig.Sent] = node.Digest(sent)
	}
	signed := map[configsig.Purpose]*configsig.Voucher{}
	for purpose, digest := range digests {
		v, err := m.Node.Vouch(purpose, digest)
		if err != nil {
			return nil, err
		}
		signed[purpose] = v
	}
	return signed, nil
}

// signCredentials returns the request with the vouchers for one node.
func signCredentials(m Member, request credential.Request) (credential.Request, error) {
	if request.IsZero() {
		return request, nil
	}
	if m.Result.Credentials == nil {
		return request, errors.New("the node has not reported its credentials")
	}
	request.Vouchers = map[string]*configsig.Voucher{}
	for name, value := range request.Values {
		v, err := m.Node.Vouch(configsig.Credential, credential.Digest(m.Result.Credentials.Cluster, name, value))
		if err != nil {
			return request, err
		}
		request.Vouchers[name] = v
	}
	return request, nil
}

// reloadOnTrial requests the reload, and answers the node's challenge while that request runs. Only the node's result
// says whether the change was kept.
func (r Runner) reloadOnTrial(ctx context.Context, m Member, p messages.ReloadParameters, before proof) Change {
	proving, stop := context.WithCancel(ctx)
	defer stop()
	var prover sync.WaitGroup
	var once sync.Once
	var undelivered error
	o := nodeclient.Options{
		Expect:   m.Result.Node,
		Progress: func(sentence string) { r.Progress(m.Node, sentence) },
		Item: func(item json.RawMessage) error {
			var c messages.Challenge
			if err := json.Unmarshal(item, &c); err != nil {
				return fmt.Errorf("cannot read the node's challenge: %w", err)
			}
			once.Do(func() {
				prover.Go(func() { undelivered = r.answer(proving, m, c, before) })
			})
			return nil
		},
	}
	result, err := nodeclient.Call[messages.Outcome](ctx, m.Node, operator.Reload, p, o)
	stop()
	prover.Wait()
	if err != nil {
		err = errors.Join(err, undelivered)
	}
	return Change{Node: m.Node, Result: result, Err: err}
}

// answer delivers the verdict on a new connection. If it cannot, the node returns to the previous node.hcl by itself.
func (r Runner) answer(ctx context.Context, m Member, c messages.Challenge, before proof) error {
	verdict := messages.Verdict{Token: c.Token}
	if worse := r.compare(ctx, before, c.Sealed); worse != nil {
		verdict.Objection = fmt.Sprintf("%.*s", messages.MaxObjection, operator.ErrorOf(worse).Message)
	}
	fresh, done := m.Node.Afresh()
	defer done()
	_, err := nodeclient.Call[struct{}](ctx, fresh, operator.Confirm, verdict, nodeclient.Options{Expect: m.Result.Node})
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("this client could not connect to the node again: %s", operator.ErrorOf(err).Message)
	}
	return nil
}
