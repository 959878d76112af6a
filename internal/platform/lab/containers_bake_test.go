//go:build bake

package lab

import (
	"os"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// TestLabInContainersKeepsItsSecret runs the commands of docs/start/lab.md and docs/operate. Root runs those that
// bake, because it has the cache. An ordinary account runs the others.
func TestLabInContainersKeepsItsSecret(t *testing.T) {
	u := newUser(t, emptyDisk(t), "--platform container")
	const kernel = "cd /proc/sys; cat kernel/hostname kernel/pid_max kernel/core_pattern kernel/kptr_restrict net/ipv4/conf/all/rp_filter"
	before := u.types(kernel)
	u.start()
	u.types("imagebuild status try || test $? = 2", "exists only on this computer", "3 of 3 voters serve", control.ContainerWarning)
	u.requireAllControls()
	if testsuite.Slow {
		u.upgrade()
	}
	u.backUpAndRemove()
	u.types(kernel, before)

	u.giveUpRoot()
	u.restore()
	u.requireAllControls()
	if testsuite.Slow {
		u.types(up+" --replace-machine try-2", "serves with 3 of 3 nodes")
	}

	const bob = `export HOME="$PWD/bob"; `
	u.types("mkdir -p bob/.ssh; ssh-keygen -q -t ed25519 -N '' -f bob/.ssh/id_ed25519; cp bob/.ssh/id_ed25519.pub try/keys/holders/bob.pub; " + up)
	u.types(login + `imagebuild rekey start --holder owner --holder bob=try/keys/holders/bob.pub --threshold 2 --login "$STRONGROOM_BREAK_GLASS" --yes`)
	u.types(login + "imagebuild rekey approve --yes")
	u.types(bob+login+"imagebuild rekey approve --yes", "only the new shares are valid")

	u.injectFaults()
	u.types("imagebuild lab kill try --yes; imagebuild lab status try", "The lab is off.")
	u.types(up+" || echo exit status $?", "imagebuild unseal try", "exit status 3")
	u.types(bob + "imagebuild unseal try --yes")
	u.types(up, "serves with 3 of 3 nodes")
	u.types(getSecret, "example")
}

// injectFaults runs the commands of docs/start/lab.md#cause-failures that need no boot.
func (u *user) injectFaults() {
	u.types("cd try; imagebuild lab status", "leader", "cluster healthy, failure tolerance 1")
	u.types(`eval "$(imagebuild lab env try)"; vault kv get -field=password secret/first`, "example")
	u.types(login+`echo "$VAULT_ADDR"; unset VAULT_PROXY_ADDR; vault kv get -field=password secret/first`, "https://127.0.0.1:", "example")
	u.types("imagebuild lab cut try --yes try-3; imagebuild lab status try", "try-3  cut")
	u.types("imagebuild lab heal try --yes; imagebuild lab poweroff try --yes try-3; imagebuild lab log try try-3 | tail", "Powering off")
}

// requireAllControls requires that no control of a node fails, not even one that leaves the gate open.
func (u *user) requireAllControls() {
	const curl = `curl --silent --show-error --cacert try/keys/ca.pem --connect-to "::$(grep -om1 '127[0-9.:]*' try/lab.state/targets.yml)" `
	u.types(login+curl+`"https://$VAULT_TLS_SERVER_NAME/metrics/server"`, "client certificate required")
	u.types(login + curl + `--fail --cert try/out/prometheus.pem -o report.json "https://$VAULT_TLS_SERVER_NAME/report"`)
	file := must.Get(os.Open(u.home + "/report.json"))
	defer file.Close()
	d := must.Get(report.ReadJSON(file))
	u.t.Log(d.Stage, d.Summary)
	outcomes := map[string]control.Outcome{}
	for _, c := range d.Controls {
		outcomes[c.ID] = c.Outcome
		if c.Outcome == control.Fail || c.Outcome == control.Unknown {
			u.t.Errorf("%s: %+v", c.ID, c.Observations)
		}
	}
	for id, want := range map[string]control.Outcome{"network-default-deny": control.Pass, "vault-executable-baked": control.Pass,
		"vault-process-confined": control.Pass, "root-verity": control.NotApplicable, "memory-swap-off": control.NotApplicable} {
		if outcomes[id] != want {
			u.t.Errorf("%s is %s, want %s", id, outcomes[id], want)
		}
	}
}

// The account exists only for its own commands. It gets a control group, as it would from its service manager.
const (
	addAccount = `mkdir etc
		{ cat /etc/passwd; echo "strongroom-lab:x:61234:61234::$HOME:/bin/sh"; } >etc/passwd
		echo strongroom-lab:1000000:65536 | tee etc/subuid >etc/subgid
		ln -s "$(mktemp -d "$(findmnt -nf -t cgroup2 -o TARGET)$(sed -n s/^0:://p /proc/self/cgroup)/account-XXXXXX")" cgroup
		chown -R 61234:61234 . cgroup/`
	useAccount = `mount -t overlay -o ro,lowerdir=etc:/etc none /etc
		echo $$ >cgroup/cgroup.procs
		exec setpriv --reuid 61234 --regid 61234 --clear-groups env -u STRONGROOM_CACHE "$@"`
)

func (u *user) giveUpRoot() {
	u.types(addAccount)
	u.wrapper = nstest.CommandLine(nstest.Mount, "sh", "-ec", useAccount, "sh")
	u.t.Cleanup(func() {
		if !u.t.Failed() {
			u.types("imagebuild lab remove try --yes")
		}
		u.wrapper = nil
		u.types("imagebuild lab kill try --yes")
		group := must.Get(os.Readlink(u.home + "/cgroup"))
		eventually.Succeeds(u.t, "the lab has left neither a process nor a control group", time.Minute, func() error { return os.Remove(group) })
	})
}
