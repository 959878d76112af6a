//go:build bake

package story

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// sealCredentials are the flags that send the new seal's secrets.
const sealCredentials = " --credential strongroom.seal.token=prod/keys/seal-token.age --credential strongroom.seal.ca=prod/keys/seal-ca.pem" +
	" --allow-unencrypted"

// changeSeal goes from shamir to a transit key, for which the transitional and the final file are the same.
func (k *task) changeSeal() {
	seal := k.startKeyService()
	k.types("imagebuild snapshot take prod --yes")
	k.addToNodes(seal)
	k.addCredentials(`"strongroom.seal.token=keys/seal-token.age", "strongroom.seal.ca=keys/seal-ca.pem",`)
	k.alice.follows("new-seal", "up does not change the seal")
	k.types("for name in prod-1 prod-3; do cp prod/out/new-seal/$name.hcl $name.transitional.hcl; done")

	active := k.activeNode()
	for _, name := range []string{"prod-1", "prod-2", "prod-3"} {
		if name != active {
			k.migrateStandby(name)
		}
	}
	k.alice.follows("step-down", "Success!")
	k.repeats(loginProd + `vault status >status.txt; grep 'Seal Type *transit' status.txt; ! grep Migration status.txt`)
	k.repeats(loginProd + "vault operator raft autopilot state | grep '^Healthy: *true'")
	k.types(fmt.Sprintf("imagebuild node reload prod --yes --node %[1]s --node-config %[1]s.transitional.hcl", active) + sealCredentials)

	k.edit("prod/up.state", `(?m)^ *"seal": .*\n`, "")
	k.resolveHostName() // The restore test uses the key service.
	k.types(upProd+"; imagebuild snapshot take prod --yes", "has restored the backup, and decrypted it")
	k.types("imagebuild lab kill prod --yes; "+upProd, "serves with 3 of 3 nodes") // No holder takes part.
	k.sealThroughPowerCut()
}

func (k *task) sealThroughPowerCut() {
	active := k.activeNode()
	isHeld := "imagebuild status prod | grep -E '^" + active + " .* %s .held'"
	k.types(loginProd + "vault operator seal")
	k.repeats(fmt.Sprintf(isHeld, "sealed"))
	k.types(fmt.Sprintf("imagebuild lab kill prod %[1]s --yes; imagebuild lab start prod %[1]s --yes", active))
	k.repeats(fmt.Sprintf(isHeld, "down"))
	k.types("! "+upProd, "sealed the server on purpose")
	k.types("imagebuild node restart prod --yes --node "+active, "lifted the seal")
	k.types(upProd, "serves with 3 of 3 nodes")
}

// resolveHostName gives the later scripts the line in /etc/hosts that the page on the lab asks for.
func (k *task) resolveHostName() {
	k.types("mkdir -p etc; { cat /etc/hosts; echo 127.0.0.1 " + network.HostName + "; } >etc/hosts")
	k.wrapper = nstest.CommandLine(nstest.Mount, "sh", "-c", `mount --bind etc/hosts /etc/hosts && exec "$@"`, "sh")
	k.lasting.wrapper = k.wrapper
}

func (k *task) migrateStandby(name string) {
	var reload *proctest.Process
	k.page.Step("--node-config").RunWith(func(command string) {
		reload = k.begins("alice", strings.ReplaceAll(strings.TrimSpace(command), "prod-2", name)+sealCredentials)
	})
	k.repeats("imagebuild status prod | grep -E '^" + name + " .* sealed'")
	k.bob.follows("--migrate", "1 of 2")
	k.carol.follows("--migrate", "unsealed")
	eventually.True(k.t, "the reload has ended", lookingTime, func() bool { return !reload.Running() })
	k.t.Log(reload.Log.String())
	k.repeats("imagebuild status prod | grep -E '^" + name + " .* standby'")
}

// startKeyService allows the service in egress, and returns the seal's block.
func (k *task) startKeyService() string {
	ca := certtest.NewCA(k.t, aYear())
	config := servertest.Config{CA: ca.PEM}
	config.Cert, config.Key = ca.Issue(aYear(), "127.0.0.1", network.HostName)
	service := servertest.Start(k.lasting.t, servertest.Program(k.t), &config)
	service.Activate(k.t)
	service.TransitKey(k.t, "prod")
	k.write("prod/keys/seal-ca.pem", string(ca.PEM))
	k.write("secret.txt", service.Token)
	k.types("age -a -R prod/keys/directory.pub -o prod/keys/seal-token.age secret.txt")

	address := network.HostName + ":" + must.Get(url.Parse(service.URL)).Port()
	k.edit(prodInventory, `(?m)^ *egress += \[`, fmt.Sprintf("$0%q", address))
	k.types(upProd)
	return fmt.Sprintf(`
seal "transit" {
  address         = "https://%s"
  key_name        = "prod"
  token           = "credential:strongroom.seal.token"
  ca              = "credential:strongroom.seal.ca"
  disable_renewal = true
}
`, address)
}
