//go:build bake

package story

import (
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/promtest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

const (
	noActiveNode  = "StrongroomNoActiveNode"
	rootTokenUsed = "StrongroomRootTokenUsed"
)

// watch starts a Prometheus with the directory's files, which runs until the test ends.
func (p *team) watch() {
	p.prometheus = promtest.Watch(p.t, filepath.Join(p.home, "prod"))
	p.awaitService()
	p.requireNoRootToken()
}

// awaitService also lets Prometheus find the entrances of a lab that was created anew.
func (p *team) awaitService() {
	p.prometheus.Reload(p.t)
	p.prometheus.AwaitService(p.t, 3)
}

// requireNoRootToken requires that the bootstrap or the restore has not counted its own root token.
func (p *team) requireNoRootToken() {
	if counts := p.prometheus.Query(p.t, "sum(hostcheck_root_token_uses_total + hostcheck_root_token_made_total)"); len(counts) != 1 || counts[0].Value != 0 {
		p.t.Errorf("the nodes have counted root tokens: %s", counts)
	}
}

// awaitAlert requires that an alert fires, with some texts. That takes minutes, so only the slow tests wait for more than
// its condition.
func (p *team) awaitAlert(name string, limit time.Duration, texts ...string) {
	p.t.Helper()
	if !testsuite.Slow {
		p.prometheus.AwaitPending(p.t, name, limit)
		return
	}
	p.requireTexts(p.prometheus.Await(p.t, name, limit), texts)
}

func (p *team) pagesOutage(texts ...string) {
	p.t.Helper()
	p.awaitAlert(noActiveNode, 2*time.Minute, texts...)
}

// requireNoPage allows some critical alerts. The one for a root token comes minutes after its cause, and lasts.
func (p *team) requireNoPage(expected ...string) {
	p.t.Helper()
	if p.hadRootToken {
		expected = append(expected, rootTokenUsed)
	}
	p.prometheus.RequireNoPage(p.t, expected...)
}
