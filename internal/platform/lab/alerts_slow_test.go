//go:build slow

package lab

import (
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/promtest"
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

// pagesOutage requires the alert within two minutes, with some texts.
func (p *team) pagesOutage(texts ...string) {
	p.t.Helper()
	p.requireTexts(p.prometheus.Await(p.t, noActiveNode, 2*time.Minute), texts)
}
