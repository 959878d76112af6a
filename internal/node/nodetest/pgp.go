package nodetest

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// BootstrapWithPGP returns a bootstrap block whose holder's key was made a month ago, and is valid for some time.
func BootstrapWithPGP(t testing.TB, valid time.Duration) string {
	const provisioner = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
	e, err := openpgp.NewEntity("holder", "", "holder@example.net", &packet.Config{
		Algorithm: packet.PubKeyAlgoEdDSA, KeyLifetimeSecs: uint32(valid.Seconds()),
		Time: func() time.Time { return time.Now().AddDate(0, -1, 0) },
	})
	if err != nil {
		t.Fatal(err)
	}
	var key bytes.Buffer
	if err := e.Serialize(&key); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf(`bootstrap {
  here      = true
  threshold = 1
  nodes     = ["node.example"]
  share "holder" {
    pgp = %q
    sink "file" { path = "/var/lib/hostcheck/bootstrap/volume/share" }
  }
  login "admins" {
    policy = "admin"
    names  = ["admin.example"]
  }
  login "glass" {
    policy = "break-glass"
    names  = ["glass.example"]
  }
  provisioner {
    age = %q
    sink "file" { path = "/var/lib/hostcheck/bootstrap/volume/provisioner" }
  }
}
`, base64.StdEncoding.EncodeToString(key.Bytes()), provisioner)
}
