package node

import (
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// TLS says where the node's TLS material comes from. All of it is in PEM.
type TLS struct {
	Cert Reference `hcl:"cert,optional" format:"reference" default:"credential:strongroom.tls.crt"` // with its chain
	Key  Reference `hcl:"key,optional" format:"secret" default:"credential:strongroom.tls.key"`
	CA   Reference `hcl:"ca,optional" format:"reference" default:"credential:strongroom.tls.ca"` // of the cluster
	// Issuer issues the certificate. Cert and Key are then its location, for messages. Nil: they are read.
	Issuer *Issuer `hcl:"issuer,block" kinds:"issuer"`
	// Fallback is used for as long as Issuer has not issued a certificate. With it, a cluster can be its own issuer.
	Fallback *Fallback `hcl:"fallback,block"`
	// ClientCert and ClientKey are for members that require a client certificate and do not accept the node's own.
	ClientCert Reference `hcl:"client_cert,optional" format:"reference"`
	ClientKey  Reference `hcl:"client_key,optional" format:"secret"`
}

// Fallback is a certificate that does not depend on the issuer.
type Fallback struct {
	Cert Reference `hcl:"cert,optional" format:"reference" default:"credential:strongroom.tls.crt"`
	Key  Reference `hcl:"key,optional" format:"secret" default:"credential:strongroom.tls.key"`
}

// The references of the TLS material when node.hcl has no tls block.
const (
	DefaultCert Reference = "credential:" + CredentialCert
	DefaultKey  Reference = "credential:" + CredentialKey
	DefaultCA   Reference = "credential:" + CredentialCA
)

// References returns the locations of the material.
func (t TLS) References() reference.TLS { return reference.TLS{Cert: t.Cert, Key: t.Key, CA: t.CA} }

// ClusterIssuer returns the issuer if it is the node's own cluster, and otherwise nil.
func (t TLS) ClusterIssuer() *ClusterIssuer {
	if t.Issuer == nil {
		return nil
	}
	return t.Issuer.Cluster
}

func (t *TLS) check(at *hclfile.Block) {
	checkTogether(at, "client_cert", "client_key")
	if t.Issuer == nil {
		if t.Fallback != nil {
			at.Fail(at.Block("fallback").Start(), "add an issuer block, or move cert and key into the tls block",
				"tls: fallback requires an issuer")
		}
		return
	}
	for _, key := range []string{"cert", "key"} {
		if at.Has(key) {
			at.Fail(at.Key(key), "remove cert and key, or the issuer block", "tls: %s and issuer are mutually exclusive", key)
			break
		}
	}
	t.Issuer.check(at.Block("issuer"))
	t.Cert, t.Key = t.Issuer.Reference(), t.Issuer.Reference()
}
