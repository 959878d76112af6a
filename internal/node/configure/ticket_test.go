package configure_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestTicketEndorsesTheKeyUntilACertificateDoes(t *testing.T) {
	m := newOperated(t)
	ticket, fingerprint, err := nodekey.NewTicket()
	must.NoError(t, err)
	m.provide(node.CredentialTicket, string(ticket))
	certificate := read(t, m.Credentials, node.CredentialCert)
	for i, boot := range []struct {
		certificate string
		byTicket    bool
	}{{"", true}, {"", true}, {certificate, false}, {"", false}} {
		m.provide(node.CredentialCert, boot.certificate)
		_ = m.boot() // It fails without a certificate.
		_, chain, err := nodekey.Unbundle([]byte(read(t, m.Root, node.OperatorDirectory+"/"+node.OperatorIdentityFile)))
		must.NoError(t, err)
		endorser, err := nodekey.Endorser(chain)
		must.NoError(t, err)
		if got := nodekey.Fingerprint(endorser[0]) == fingerprint; got != boot.byTicket {
			t.Errorf("boot %d: the ticket endorses the key: %v", i+1, got)
		}
	}
}
