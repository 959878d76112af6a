//go:build slow

package moving

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

const firstAuditBlock = `audit "file" "file" { options { file_path = "` + work + `/audit.log" } }`

// declaresAudit reports whether the server takes its audit devices from its configuration.
func declaresAudit() bool { return servertest.Product().ID == "openbao" }

// declareAudit gives the old servers the audit block of the plan's remedy.
func (m *move) declareAudit(plan adoptPlan) {
	m.t.Helper()
	block := regexp.MustCompile(`audit "file" "([^"]+)" {.*?} }`).FindStringSubmatch(fmt.Sprint(plan.Findings))
	if block == nil {
		m.t.Fatalf("no remedy contains an audit block: %+v", plan.Findings)
	}
	for i, host := range m.old {
		m.configure(i, block[0])
		must.NoError(m.t, m.servers[host].Signal(syscall.SIGHUP))
	}
	m.onActive("the device is replaced", func(v *vault.Client) error {
		stored, err := auditdevice.Read(m.t.Context(), failover.ReaderOf(v, m.root))
		if err == nil && !slices.Equal(stored.Paths(), []string{block[1] + "/"}) {
			err = fmt.Errorf("the devices are %q", stored.Paths())
		}
		return err
	})
}

// refusesChangedAudit checks that a rollout starts no node whose audit block has another option.
func (m *move) refusesChangedAudit(token string, image *world.Image) {
	m.t.Helper()
	const block = "audit \"file\" {\n"
	config := string(must.Get(os.ReadFile(work + "/node.hcl")))
	m.put("changed.hcl", []byte(strings.Replace(config, block, block+"elide_list_responses = true\n", 1)), 0o600)
	out, err := m.rollOut(token, image, "--node-config changed.hcl --tolerate audit", "")
	if err == nil || m.started > 0 || !strings.Contains(out, "differs from the stored one in elide_list_responses") {
		m.t.Fatalf("the rollout ends with %v", err)
	}
}
