package certify

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// This file brings the chain of a company's CA to the nodes, and to the intermediate CA, which adds it to each renewal.

// otherChain is the reason to change the chain of an intermediate CA that is otherwise right.
const otherChain = "its chain differs from " + pki.CrossFolder

// withCross returns a signer that gives out another chain than its root CA's.
func (s Signer) withCross(cross pki.Cross) Signer {
	root := *s.Root
	root.Cross = cross
	s.Root = &root
	return s
}

// whyChainIsDue leaves a certificate of another root CA alone, because its node changes to this one only with all others.
func (s Signer) whyChainIsDue(chain []*x509.Certificate, cross pki.Cross) string {
	difference := cross.Difference(chain)
	if difference == "" {
		return ""
	}
	root := certificates.Pool(certificates.Encode([]*x509.Certificate{s.Root.Certificate}))
	if certificates.VerifyAtAnyDate(chain, root, "") != nil {
		return ""
	}
	return "its chain " + difference
}

// configureIssuer sets the chain of an intermediate CA. The server would otherwise build it from all certificates that were
// ever imported. The request resets each setting that it leaves out.
func (s Signer) configureIssuer(ctx context.Context, api roles.API, id string) error {
	var above []string
	// From the top, so that the chain which the server builds meanwhile is never incomplete.
	for _, ca := range slices.Backward(s.Root.Cross.Chain) {
		imported, err := importCertificate(ctx, api, ca)
		if err != nil {
			return err
		}
		above = slices.Insert(above, 0, imported)
	}
	settings := map[string]any{"leaf_not_after_behavior": truncate, "manual_chain": slices.Insert(above, 0, "self")}
	return api(ctx, http.MethodPost, engine+"issuer/"+url.PathEscape(id), settings, nil)
}

// importCertificate returns the id of a CA in the engine, which may have had it already.
func importCertificate(ctx context.Context, api roles.API, ca *x509.Certificate) (string, error) {
	var imported struct {
		Data struct{ Mapping map[string]string }
	}
	request := map[string]string{"certificate": string(certificates.Encode([]*x509.Certificate{ca}))}
	if err := api(ctx, http.MethodPost, engine+"intermediate/set-signed", request, &imported); err != nil {
		return "", err
	}
	ids := slices.Collect(maps.Keys(imported.Data.Mapping))
	if len(ids) != 1 {
		return "", fmt.Errorf("the server has imported %d certificates, want 1", len(ids))
	}
	return ids[0], nil
}
