package world

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

const config = `cluster { name = "prod" }
api_addr     = "https://10.99.0.11:8200"
cluster_addr = "https://10.99.0.11:8201"
firewall {
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.0/24"]
  monitoring    = ["10.99.0.1"]
  egress        = ["10.99.0.1"]
}
` + SealBlock

func TestNodeKeepsItsDataOverAPowerCutAndHasTheRealGate(t *testing.T) {
	programs := Build(t, "hostcheck")
	if !Enter(t) {
		return
	}
	w, ca := New(t), certtest.NewCA(t, certtest.Today())
	n := w.NewNode("node-1", Subnet+"11", w.NewImage(programs+"/hostcheck", os.Getenv(servertest.Variable())), 256)
	certificate, key := ca.Issue(certtest.Today(), Subnet+"11")
	n.Provide(map[string][]byte{
		node.CredentialConfig: []byte(config), node.CredentialCert: certificate, node.CredentialKey: key, node.CredentialCA: ca.PEM,
	})
	n.Start()
	client := vault.New(vault.Options{Address: "https://" + Subnet + "11:8200", CAs: certificates.Pool(ca.PEM), Timeout: time.Minute})
	w.Write(client, nil, "sys/init", map[string]any{"recovery_shares": 1, "recovery_threshold": 1})
	n.Kill()
	n.Start()
	eventually.Succeeds(t, "the server is active again", Patience, func() error {
		h, err := client.Health(t.Context())
		if err == nil && (h.Sealed || h.Standby) {
			err = errors.New("it is sealed, or a standby")
		}
		return err
	})
	if log := n.Journal("--unit=hostcheck-gate.service"); !strings.Contains(log, "PASS") {
		t.Errorf("the gate has not passed:\n%s", log)
	}
	if console := n.console.String(); strings.Contains(console, "FAILED") {
		t.Errorf("a unit has failed:\n%s", console)
	}

	n.Kill()
	n.image.Add(units+servertest.Product().Unit+".d/weak.conf", []byte("[Service]\nNoNewPrivileges=no\nProtectSystem=no\n"), 0o644)
	n.Start()
	eventually.True(t, "a weakened sandbox closes the gate", Patience, func() bool {
		return strings.Contains(n.Journal("--unit=hostcheck-gate.service"), "ProtectSystem")
	})
}
