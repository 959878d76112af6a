package configure

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// warnClients logs what will not work because a certificate is for servers only. It is no error: the node serves with it, and a renewed
// certificate has to replace one that expires.
func warnClients(ctx context.Context, log *slog.Logger, now time.Time, config *node.Config, in inputs) {
	warn := func(what string, err error) {
		message, hint := hints.Split(err.Error())
		log.WarnContext(ctx, what, "error", message, "hint", hint)
	}
	if err := checkClient(now, in.material.Cert, in.material.CA); err != nil {
		if config.Auth != nil {
			warn(`auth "cert": the agent cannot log in`, err)
		}
		if config.Bootstrap != nil {
			warn("bootstrap: this node cannot initialise the cluster", err)
		}
		if config.Logs != nil {
			warn("logs: the receiver may refuse the journal", err)
		}
	}
	for _, seal := range config.Seal.All() {
		if cert := in.seal[seal.FileName("tls_client_cert")].Reveal(); cert != nil {
			if err := checkClient(now, cert, nil); err != nil {
				warn("seal: client_cert: its server may refuse this node", err)
			}
		}
	}
}

// checkClient checks a chain of client certificates in PEM. Without CA certificates, the last one of the chain is trusted.
func checkClient(now time.Time, chain, ca []byte) error {
	certs, err := certificates.Parse(chain)
	if err != nil {
		return err
	}
	cas := certs[len(certs)-1:]
	if ca != nil {
		if cas, err = certificates.Parse(ca); err != nil {
			return err
		}
	}
	return reference.CheckClient(certs, cas, now)
}

// checkSealPair checks that the client certificate of the seal has its key: the server would not start.
func (in inputs) checkSealPair(seal node.Seal) error {
	prefix := "tls_client_"
	if seal.Type == "kmip" {
		prefix = "client_"
	}
	cert, key := in.seal[seal.FileName(prefix+"cert")].Reveal(), in.seal[seal.FileName(prefix+"key")].Reveal()
	if cert == nil || key == nil {
		return nil // unused, or reported already
	}
	if _, err := tls.X509KeyPair(cert, key); err != nil {
		return fmt.Errorf("seal: client_cert and client_key: %w", err)
	}
	return nil
}
