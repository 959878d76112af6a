// Package catest gives the CAs of a cluster's directory another end, as an earlier release or an imported CA would.
package catest

import (
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// EndCAs signs the root CA, the operators' CA and the login CA again, with an admin's private key. It panics on an error.
func EndCAs(dir clusterdir.Directory, identityFile string, end time.Time) {
	_, content, err := keys.Identify(dir, holder.NewIdentity(identityFile, nil))
	must.Do(err)
	key := must.Get(keyfile.ParseKey(content))
	keyfile.Remember(key)
	publish := func(name string, ca pki.CA) {
		bundle, _, err := pki.ReadCertificates(dir.Path(name))
		must.Do(err)
		must.Do(os.WriteFile(dir.Path(name), certificates.Encode(ca.InPlaceOfEarlier(bundle)), 0o644))
	}
	rewrite := func(name string) pki.CA {
		path := dir.Path(clusterdir.KeysDir + "/" + name + keyfile.Suffix)
		ca := must.Get(must.Get(pki.OpenFile(path)).Renewed(end))
		must.Do(os.WriteFile(path, must.Get(keyfile.Encrypt(must.Get(ca.File()), key.Recipient())), 0o644))
		return ca
	}
	publish(clusterdir.ClusterCA, must.Get(must.Get(pki.OpenRoot(dir.Path(clusterdir.KeysDir))).Renewed(end)))
	publish(clusterdir.OperatorCA, rewrite(pki.KeyFile))
	if keys.Generation(dir) != "" {
		rewrite(pki.LoginKeyFile)
	}
}
