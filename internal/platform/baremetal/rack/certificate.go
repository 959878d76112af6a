package rack

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

// A machine whose issuer is its cluster gets no certificate in its seed, but a ticket. The ticket's fingerprint is recorded
// when the seed is sent. The node endorses its own key with the ticket, so only the receiver of that seed is trusted.

// addTicket adds a ticket to the files of a machine's seed, if the machine needs one.
func (a *installAssets) addTicket(m *machine, files map[string][]byte) error {
	if !m.Config.IssuesCertificates {
		return nil
	}
	if err := m.checkSignable(files); err != nil {
		return err
	}
	ticket, fingerprint, err := nodekey.NewTicket()
	if err != nil {
		return err
	}
	files[node.CredentialTicket] = ticket
	a.tickets[m.Name] = fingerprint
	return nil
}

// expectTicket lets the context accept the node that holds the machine's recorded ticket.
func (m *machine) expectTicket() error {
	if !m.Config.IssuesCertificates {
		return nil
	}
	n, err := m.rack.Node(m.Address)
	if err != nil {
		return err
	}
	now, _ := readRecord(m.recordPath) // A damaged record has no ticket, and blocks the machine.
	n.ExpectTicket(now.Ticket)
	return nil
}

// noteNode records the machine's node. Its ticket may stay readable on the disk, so it ends with the first certificate.
func (m *machine) noteNode(n *operator.NodeStatus) error {
	if err := m.noteInstalled(n.NodeID); err != nil || n.Certificate == nil {
		return err
	}
	return m.forgetTicket()
}

func (m *machine) forgetTicket() error {
	return m.change(func(r *record) error {
		r.Ticket = ""
		return nil
	})
}

// signedHere reports whether the rack signs for the machine. Otherwise somebody runs imagebuild certificate sign.
func (m *machine) signedHere() bool {
	return m.Config.IssuesCertificates && m.rack.Inventory.ClusterCA != ""
}

func (m *machine) lacksCertificate(n *operator.NodeStatus) bool {
	return m.Config.IssuesCertificates && !readiness.HasCertificate(n)
}

// signer opens the root CA, and returns it with the machine's node.
func (m *machine) signer() (certify.Signer, *nodeclient.Node, error) {
	s := certify.Signer{Mount: "cert", Say: func(sentence string) { m.rack.Say("", sentence) }}
	if m.Config.Auth != nil {
		s.Mount = m.Config.Auth.Mount
	}
	var err error
	s.Root, err = pki.OpenRoot(m.rack.Inventory.ClusterCA)
	if err != nil {
		return s, nil, fmt.Errorf("%s: cluster_ca: %w", m.rack.Inventory.Path, err)
	}
	n, err := m.rack.Node(m.Address)
	return s, n, err
}

// checkSignable returns why the machine would not get its certificate after an installation with these credentials.
func (m *machine) checkSignable(files map[string][]byte) error {
	if !m.signedHere() {
		return nil
	}
	s, n, err := m.signer()
	if err != nil {
		return err
	}
	names, complete := m.Config.FixedNames()
	if !complete {
		names = append(names, s.Root.Nodes.Domains[0]) // in place of what the template yields
	}
	errs := []error{n.CheckClusterCA(s.Root.Certificate), s.Root.CheckNames(names)}
	if kind, name := m.Config.TLS.CA.Split(); kind == "credential" && !s.Root.IsTrustedBy(files[name]) {
		errs = append(errs, fmt.Errorf("the credential %s does not contain the CA of cluster_ca", name))
	}
	for _, other := range m.all {
		for _, login := range other.Config.SharedLogins() {
			errs = append(errs, roles.CheckApart(login.Name, login.Names, s.Root.Nodes.Domains))
		}
	}
	return errors.Join(errs...)
}

// tryToCertify returns what the node waits for afterwards. A failure may pass, because the node is still starting.
func (m *machine) tryToCertify(ctx context.Context, n *operator.NodeStatus) string {
	signed, err := m.certify(ctx)
	switch {
	case err != nil:
		return readiness.Explain(n, "cannot start the node with a certificate yet: "+hints.Render(err))
	case signed || n.ConfigureError == "":
		return "the node is starting with its certificate"
	}
	return m.lacks(n)
}

// certify signs for the machine's node.
func (m *machine) certify(ctx context.Context) (signed bool, err error) {
	s, n, err := m.signer()
	if err != nil {
		return false, err
	}
	request, err := s.ExamineUnattended(ctx, n, m.Config)
	if err != nil || request.Reason == "" {
		return false, err
	}
	m.say("signing its certificate, and waiting for the node to start with it")
	err = s.Grant(ctx, request)
	return err == nil, err
}

// keepIntermediate signs the CA at which some verified members renew their certificates, if their cluster needs one.
func (r *Rack) keepIntermediate(ctx context.Context, members []*machine) error {
	if r.HandsOver {
		return nil
	}
	done := map[string]bool{} // by the name of the cluster
	for _, m := range members {
		if !m.signedHere() || done[m.Config.ClusterName] {
			continue
		}
		done[m.Config.ClusterName] = true
		s, n, err := m.signer()
		if errors.Is(err, fs.ErrNotExist) {
			r.Say("", "notice: the intermediate CA was not checked, because the root CA is not in "+r.Inventory.ClusterCA)
			return nil
		}
		if err != nil {
			return err
		}
		if err := s.KeepIntermediate(ctx, []*nodeclient.Node{n}, r.Limits.Quorum); err != nil {
			return err
		}
	}
	return nil
}
