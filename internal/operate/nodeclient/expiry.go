package nodeclient

import (
	"crypto/x509"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/expiry"
)

// Expiring returns the dates of the caller's own certificate and of its chain.
func (s *Session) Expiring() []expiry.Entry {
	e := expiry.Entry{
		Kind: expiry.Certificate, Name: "context.certificate",
		Remedy: "renew it with `imagebuild certificate issue`: see imagebuild help tasks-by-hand",
	}
	chain, err := x509.ParseCertificates(slices.Concat(alternatives(&s.certificate)[0].Certificate...))
	if err != nil {
		return []expiry.Entry{e.ExpiryUnknown(hints.Render(err))}
	}
	return e.Chain(chain, nil, nil)
}
