package configure

import (
	"context"
	"crypto/tls"

	"github.com/strongroom/strongroom/internal/node"
)

// ticket returns the key that endorses the own key of a new node, or nil. It never replaces an earlier endorsement.
func (o Options) ticket(ctx context.Context) *tls.Certificate {
	if hasKey := len(o.readOperator(node.OperatorIdentityFile)) > 0; hasKey {
		return nil
	}
	const maxTicket = 4 << 10
	content, err := o.reader().Read(ctx, "credential:"+node.CredentialTicket, maxTicket)
	if err != nil {
		return nil // Only imagebuild rack provides a ticket.
	}
	ticket, err := tls.X509KeyPair(content, content)
	if err != nil {
		o.Log.WarnContext(ctx, "operator: cannot use the credential "+node.CredentialTicket, "error", err)
		return nil
	}
	return &ticket
}
