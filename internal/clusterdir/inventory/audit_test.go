package inventory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func openBaoImage(t *testing.T) validate.Image {
	image := defaultImage(t)
	image.Server = must.Get(server.Find("openbao"))
	return image
}

func TestMachinesOfOpenBaoNeedTheSameAuditDevices(t *testing.T) {
	const last = `m2.example.net:8201"`
	text := strings.Replace(withMachines(2), last, last+"\naudit \"syslog\" { facility = \"LOCAL0\" }", 1)
	if _, err := checked(text, openBaoImage(t)); !strings.Contains(fmt.Sprint(err), "m1 and m2 declare the audit device syslog/") {
		t.Errorf("got %v", err)
	}
	if _, err := checked(text, defaultImage(t)); err != nil {
		t.Errorf("Vault: %v", err)
	}
}

func TestStaticKeyInTheSeedsIsNoticedOnce(t *testing.T) {
	const seal = "seal \"static\" {\ncurrent_key_id = \"1\"\ncurrent_key = \"credential:strongroom.seal.key\"\n}"
	inv := must.Get(Parse("rack.hcl", []byte(strings.Replace(withMachines(3), "server { ui = true }", seal, 1))))
	notices, err := inv.Check(openBaoImage(t))
	if err != nil || strings.Count(fmt.Sprint(notices), "key of the static seal") != 1 {
		t.Errorf("got %q, %v", notices, err)
	}
}
