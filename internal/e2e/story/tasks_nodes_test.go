//go:build bake

package story

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// nodeID is a script that prints the id of the member at an address.
func nodeID(address string) string {
	return loginProd + "vault operator raft list-peers | grep " + address + ": | cut -d ' ' -f 1"
}

func (k *task) repairNetwork() {
	k.alice.follows("--kernel", "filtering by name")
	k.requireChange(quiet+nodeID("10.0.2.67"), func() {
		k.alice.follows("--abandon")
		k.complete()
	})
}

// quiet begins a script that prints only its results.
const quiet = "exec 2>/dev/null; "

// decryptSecret is a script that prints a secret of the directory.
func decryptSecret(name string) string {
	return "age -d -i .ssh/id_ed25519 prod/keys/admins/alice.age | age -d -i - prod/keys/" + name
}

func (k *task) addClientListener() {
	root := certtest.NewCA(k.t, aYear())
	intermediate := root.Intermediate(aYear())
	certificate, key := intermediate.Issue(aYear(), "vault.example.net")
	k.write("company-root.pem", string(root.PEM))
	k.write("intermediate.crt", string(intermediate.PEM))
	k.write("vault.crt", string(certificate))
	k.write("vault.key", string(key))

	k.alice.follows("cp company-root.pem")
	k.addCredentials(k.page.File("strongroom.listener.ca=keys"))
	k.addToNodes(k.page.File(`cert  = "credential:`))
	k.whileBobUnseals(func() { k.types(upProd) })
	k.types(loginProd+`VAULT_ADDR=https://10.0.2.65:8443 VAULT_TLS_SERVER_NAME=vault.example.net VAULT_CACERT=company-root.pem \
		vault kv get -field=password secret/first`, "example")

	k.types("cp prod/keys/clients.key.age kept.age")
	k.alice.follows("openssl genpkey")
	k.types(decryptSecret("clients.key.age")+" | openssl pkey -noout -text", "P-256")
	k.types("mv kept.age prod/keys/clients.key.age") // The listener keeps its key.
}

func aYear() certtest.Validity {
	valid := certtest.Today()
	valid.Until = valid.Until.AddDate(1, 0, 0)
	return valid
}

func (k *task) shipLogs() {
	port := k.startLogReceiver()
	k.setParameter(fmt.Sprintf("log_shipping = \"journal-upload\"\nlog_port = \"%d\"", port))
	k.addToNodes(k.alice.Replaced(k.page.File("receiver =")))
	k.addCredentials(`"strongroom.logs.ca=keys/logs-ca.pem",`)
	k.whileBobUnseals(func() { k.types(upProd) })

	k.types(loginProd + "vault kv put secret/shipped password=example")
	k.repeats("journalctl --directory=remote --output=cat | grep -c secret/data/shipped")
	receiver := k.openTerminal("alice")
	receiver.Do("cd remote")
	found := receiver.Run(k.page.Step("journalctl"))
	k.requireTexts(found, []string{`"path":"secret/data/shipped"`, "core: vault is unsealed", "STRONGROOM_CONTROL="})

	active := k.activeNode()
	k.alice.Replace("NODE", active)
	k.alice.follows("--risk-quorum", "rebooted")
	k.complete()
	if k.activeNode() == active {
		k.t.Errorf("no node has taken over from %s", active)
	}
}

// startLogReceiver writes the journals to the folder remote, and returns the port of HAProxy.
func (k *task) startLogReceiver() int {
	front, back := porttest.Reserve(k.lasting.t), porttest.Reserve(k.lasting.t)
	k.alice.Replace(
		"logs.example.net:19532", fmt.Sprint(network.HostName, ":", front),
		":19532", onLoopback(front),
		"127.0.0.1:19531", onLoopback(back),
		"/var/log/journal/remote/", "remote/",
		"/etc/haproxy/vault-ca.pem", "prod/keys/ca.pem",
		"/etc/haproxy/", "",
		"file:/etc/ssl/certs/ca-certificates.crt", "credential:strongroom.logs.ca",
	)
	ca := certtest.NewCA(k.t, aYear())
	certificate, key := ca.Issue(aYear(), network.HostName)
	k.write("logs.pem", string(certificate)+string(key))
	k.write("prod/keys/logs-ca.pem", string(ca.PEM))
	k.write("haproxy.cfg", k.alice.Replaced(k.page.File("frontend logs")))
	k.types("mkdir -p remote")

	k.page.Step("systemd-journal-remote").RunWith(func(command string) {
		k.lasting.begins("alice", k.alice.Replaced(command)).AwaitListener(k.t, onLoopback(back))
	})
	k.lasting.begins("alice", "/usr/sbin/haproxy -db -f haproxy.cfg").AwaitListener(k.t, onLoopback(front))
	return front
}

func (k *task) changeMachines() {
	k.addAndRemoveMachine()
	k.requireChange(quiet+nodeID("10.0.2.66"), func() {
		k.alice.gets(waitsForPeople, "--replace-machine", "must unseal prod-2")
		k.complete()
	})
	k.requireChange(quiet+nodeID("10.0.2.67"), func() {
		k.alice.follows("node reset")
		k.complete()
	})
	k.restartAndReboot()
}

func (k *task) restartAndReboot() {
	const lastStarts = "for node in prod-1 prod-2 prod-3; do imagebuild node logs prod --node $node hostcheck | grep Started | tail -n 1; done"
	k.requireChange(lastStarts, func() {
		k.whileHoldersUnseal(func() { k.alice.follows("node restart", "restarted", "rebooted") })
	})
}

func (k *task) addAndRemoveMachine() {
	before := k.read(prodInventory)
	k.alice.Replace("10.1.0.14", "10.0.2.68", `bmc { address = "bmc-4.example.net" }`, "")
	k.write(prodInventory, before+k.alice.Replaced(k.page.File(`machine "prod-4"`)))
	k.alice.gets(waitsForPeople, "imagebuild up prod\n", "must unseal prod-4")
	k.complete()
	k.types("imagebuild status prod || true", "4 of 4 voters serve")
	k.write(prodInventory, before)
	k.types(upProd, "serves with 3 of 3 nodes")
}

// useBucket gives the nodes a second store. This computer reaches it through the proxy, which knows its name.
func (k *task) useBucket() {
	c := newCompanyWithStore(k.lasting.t)
	k.company = c
	proxy := []string{"HTTPS_PROXY=http://" + onLoopback(c.proxyPort), "NO_PROXY=127.0.0.1"}
	k.environment = slices.Concat(k.environment, proxy)
	k.lasting.environment = k.environment
	k.alice.Do("export " + strings.Join(proxy, " "))

	k.types("printf vault | age -a -R prod/keys/directory.pub -o prod/keys/backup-access.age")
	k.types("age -a -R prod/keys/directory.pub -o prod/keys/backup-secret.age " + c.path("secret-key"))
	k.addCredentials(`"strongroom.snapshot.access=keys/backup-access.age", "strongroom.snapshot.secret=keys/backup-secret.age",`)
	k.edit(prodInventory, `sink "file" \{`, fmt.Sprintf(`sink "s3" {
		endpoint   = "https://%s:%d"
		region     = "us-east-1"
		bucket     = "backups"
		prefix     = "prod/"
		access_key = "credential:strongroom.snapshot.access"
		secret_key = "credential:strongroom.snapshot.secret"
		ca_pem     = %q
	}
	$0`, network.HostName, c.storePort, must.Get(os.ReadFile(c.path("root.pem")))))
	k.types(upProd)
	k.changeCredential(c)
}

func (k *task) changeCredential(c *company) {
	const take = "imagebuild snapshot take prod --yes"
	k.types(take, "s3:backups")
	c.store.Stop(os.Interrupt)
	c.startStore("the-next-secret")
	k.types("! " + take)

	k.write("secret.txt", "the-next-secret\n")
	k.alice.follows("age -a")
	k.types(upProd, "Send strongroom.snapshot.access, strongroom.snapshot.secret with it")
	k.types(take, "s3:backups")
}
