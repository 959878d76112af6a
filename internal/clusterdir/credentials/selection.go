package credentials

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
)

// Selection is a cluster that the user's shell has selected without a directory.
type Selection struct {
	// By names what selects the cluster, as the subject of a sentence.
	By string
	// trusted contains the CAs of the connection. It is nil if they are unknown.
	trusted *x509.CertPool
}

// SelectedContext returns the context of the environment, or the current one of a context file. It returns nil if there is none.
func SelectedContext(file string) *Selection {
	path, err := nodeclient.Path(file)
	if err != nil {
		return nil
	}
	contexts, err := nodeclient.Load(path)
	if err != nil {
		return &Selection{By: path} // The command reports the error when it opens the context.
	}
	name := cmp.Or(os.Getenv(nodeclient.ContextVariable), contexts.Current)
	if name == "" {
		return nil
	}
	s := &Selection{By: fmt.Sprintf("the context %q", name)}
	if c := contexts.Contexts[name]; c != nil && c.ClusterCA != "" {
		_, s.trusted, _ = c.Material(filepath.Dir(path))
	}
	return s
}

// SelectedServer returns the server of Vault's variables, or nil. A token alone selects Vault's default address, unless
// it is meant for the cluster of a directory.
func SelectedServer(tokenIsForDirectory bool) *Selection {
	names := []string{"VAULT_ADDR", "VAULT_AGENT_ADDR"}
	if !tokenIsForDirectory {
		names = append(names, "VAULT_TOKEN")
	}
	for _, name := range names {
		if os.Getenv(name) != "" {
			return &Selection{By: name, trusted: trustedByVariables()}
		}
	}
	return nil
}

func trustedByVariables() *x509.CertPool {
	c, err := vaultclient.ReadEnvironment(vaultclient.Needs{DefaultAddress: true, SavedToken: true})
	if err != nil || c.Transport.TLSClientConfig == nil {
		return nil
	}
	return c.Transport.TLSClientConfig.RootCAs
}

// IsClusterOf reports whether the selection is known to trust the CA of a directory. It connects to nothing.
func (s *Selection) IsClusterOf(dir clusterdir.Directory) bool {
	cas, _, err := pki.ReadCertificates(dir.Path(clusterdir.ClusterCA))
	if err != nil || s.trusted == nil {
		return false
	}
	return slices.ContainsFunc(cas, func(ca *x509.Certificate) bool {
		return certificates.VerifyAtAnyDate([]*x509.Certificate{ca}, s.trusted, "") == nil
	})
}
