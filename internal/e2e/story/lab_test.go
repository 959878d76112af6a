//go:build bake

package story

import (
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// printKernelSettings prints some of the settings that a node changes. A container must leave those of its host alone.
const printKernelSettings = "cd /proc/sys; cat kernel/hostname kernel/pid_max kernel/core_pattern kernel/kptr_restrict net/ipv4/conf/all/rp_filter"

// useLab runs the commands of docs/start/lab.md#cause-failures.
func (p *team) useLab() {
	p.types("imagebuild status prod", "3 of 3 voters serve", control.ContainerWarning)
	p.types("if grep -aF FAILED prod/lab.state/*/console.log; then false; fi")
	p.requireAllControls()
	p.types("cd prod; imagebuild lab status", "leader", "cluster healthy, failure tolerance 1")
	p.types(`eval "$(imagebuild lab env prod)"; vault kv get -field=password secret/first`, "example")
	p.types(loginProd+`echo "$VAULT_ADDR"; unset VAULT_PROXY_ADDR; vault kv get -field=password secret/first`, "https://127.0.0.1:", "example")
	p.types("imagebuild lab replace prod prod-2 --dry-run || echo exit status $?", "prod-2", "exit status 2")

	p.types("imagebuild lab cut prod --yes prod-3; imagebuild lab status prod", "prod-3  cut")
	p.types("imagebuild lab heal prod --yes; imagebuild lab poweroff prod --yes prod-3; imagebuild lab log prod prod-3 | tail", "Powering off")
	p.types("imagebuild lab start prod --yes prod-3", "imagebuild unseal prod")
	p.awaitAlert("StrongroomNodeSealed", 4*time.Minute, "prod-3")
	p.requireNoPage()
	p.complete()
}

// drillDeadNode runs the drill that no page needs.
func (p *team) drillDeadNode() {
	e := &emergency{team: p}
	e.stage("a-node-does-not-start", "node-down")
	e.repeats("imagebuild lab log prod prod-3 | grep -a FAILED")
	e.types("imagebuild lab drill prod --yes --do new-certificates")
	e.complete()
	e.requireRecovery()
}

// requireAllControls requires that no control of a node fails, not even one that leaves the gate open.
func (p *team) requireAllControls() {
	const curl = `curl --silent --show-error --cacert prod/keys/ca.pem --connect-to "::$(grep -om1 '127[0-9.:]*' prod/lab.state/targets.yml)" `
	p.types(loginProd+curl+`"https://$VAULT_TLS_SERVER_NAME/metrics/server"`, "client certificate required")
	p.types(loginProd + curl + `--fail --cert prod/out/prometheus.pem -o report.json "https://$VAULT_TLS_SERVER_NAME/report"`)
	file := must.Get(os.Open(p.home + "/report.json"))
	defer file.Close()
	d := must.Get(report.ReadJSON(file))
	p.t.Log(d.Stage, d.Summary)
	outcomes := map[string]control.Outcome{}
	for _, c := range d.Controls {
		outcomes[c.ID] = c.Outcome
		if c.Outcome == control.Fail || c.Outcome == control.Unknown {
			p.t.Errorf("%s: %+v", c.ID, c.Observations)
		}
	}
	for id, want := range map[string]control.Outcome{"network-default-deny": control.Pass, "vault-executable-baked": control.Pass,
		"vault-process-confined": control.Pass, "root-verity": control.NotApplicable, "memory-swap-off": control.NotApplicable} {
		if outcomes[id] != want {
			p.t.Errorf("%s is %s, want %s", id, outcomes[id], want)
		}
	}
}
