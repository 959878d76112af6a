//go:build bake

package story

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// chapter begins with a healthy cluster, and leaves one. It must work after all earlier chapters, and without them.
type chapter struct {
	name   string
	play   func(*team)
	isSlow bool
}

// `make test` has every emergency, and every operation of figures.md. The rekeys come after the new machines, because a
// server that joins after one may need its shares twice. The emergencies expect the seal shamir, three holders, and no further
// tasks.
var chapters = []chapter{
	quick("lab", (*team).useLab),
	slow("drill", (*team).drillDeadNode),
	quick("keep", planned("docs/start/keep.md", (*task).makeChange)),
	quick("backups", planned("docs/operate/backups.md", (*task).backUp)),
	quick("disks", planned("docs/operate/disks.md", (*task).readPartitioning)),
	slow("audit-log", planned("", (*task).keepAuditLog)),
	quick("listener", planned("docs/operate/network.md", (*task).addClientListener)),
	slow("network", planned("docs/operate/network.md", (*task).repairNetwork)),
	quick("upgrade", planned("docs/operate/upgrade.md", (*task).upgradeNodes)),
	slow("logs", planned("docs/operate/logs.md", (*task).shipLogs)),
	slow("machines", planned("docs/operate/machines.md", (*task).changeMachines)),
	slow("certificates", planned("docs/operate/certificates.md", (*task).keepCertificates)),

	emergencyOf("power-cut", (*emergency).cutPower),
	emergencyOf("expired-certificates", (*emergency).expireCertificates),
	emergencyOf("node-down", (*emergency).damageNode),
	emergencyOf("full-disk", (*emergency).fillDisks),
	emergencyOf("lost-quorum", (*emergency).loseQuorum),
	emergencyOf("restore", (*emergency).loseCluster),
	emergencyOf("changed-addresses", (*emergency).loseAddresses),
	emergencyOf("roll-back", (*emergency).damageData),
	emergencyOf("lost-share", (*emergency).loseShare),

	quick("root-ca", planned("docs/operate/certificates.md", (*task).changeRootCA)),
	emergencyOf("lost-logins", (*emergency).loseLogins), // The roles now trust a login CA in place of the root CA.
	slow("key-holders", planned("docs/operate/key-holders.md", (*task).keepKeys, noActiveNode)),
	slow("seals", planned("docs/operate/seals.md", (*task).changeSeal, noActiveNode)),
	slow("bucket", planned("docs/operate/machines.md", (*task).useBucket)),
	quick("lock-out", (*team).lockOut),
}

func quick(name string, play func(*team)) chapter { return chapter{name: name, play: play} }

// slow returns a chapter that runs only among the slow tests, or by name.
func slow(name string, play func(*team)) chapter {
	return chapter{name: name, play: play, isSlow: true}
}

func (c chapter) isDue() bool {
	areNamed := strings.Contains(flag.Lookup("test.run").Value.String(), "/")
	return testsuite.Slow || areNamed || !c.isSlow
}

// TestStory takes one cluster from init through the chapters to its end, while an application writes. Among the slow tests,
// the cluster begins with the last release.
func TestStory(t *testing.T) {
	requireChapterForEachEmergency(t)
	prod := newTeam(t)
	kernel := prod.types(printKernelSettings)
	if testsuite.Slow {
		prod.startWithLastRelease()
	} else {
		prod.start()
	}
	prod.watch()

	for _, c := range chapters {
		if !c.isDue() {
			continue
		}
		passed := t.Run(c.name, func(t *testing.T) {
			p := prod.in(t)
			c.play(p)
			p.requireKeptData()
		})
		if !passed { // The cluster may be broken.
			return
		}
	}
	t.Run("end", func(t *testing.T) { newTask(prod.in(t), "docs/operate/machines.md").end() })
	prod.types(printKernelSettings, kernel)
}

// planned returns the play of a change that loses no audit entry, and pages nobody except with the given alerts.
func planned(page string, play func(*task), alerts ...string) func(*team) {
	return func(p *team) {
		p.prometheus.Fired(p.t) // Those are of earlier chapters.
		logged := p.writer.mark()
		play(newTask(p, page))
		p.repeats("imagebuild up prod --dry-run && imagebuild status prod") // After a repair, the agents must log in again.
		p.awaitService()
		p.requireNoPage(alerts...)
		p.writer.requireInLog(p.user, logged)
	}
}

// emergencyOf takes the function that causes the emergency of a page. That also follows the page as far as it has to do what
// the page describes only in words.
func emergencyOf(name string, cause func(*emergency)) chapter {
	return quick(name, func(p *team) {
		e := &emergency{team: p, steps: readSteps(p.t, name)}
		cause(e)
		e.followToEnd()
		e.requireRecovery()
	})
}

func requireChapterForEachEmergency(t *testing.T) {
	for _, file := range must.Get(os.ReadDir(filepath.Join(tooltest.Root(t), "docs/emergencies"))) {
		if !slices.ContainsFunc(chapters, func(c chapter) bool { return c.name+".md" == file.Name() }) {
			t.Fatalf("docs/emergencies/%s has no chapter", file.Name())
		}
	}
}

// newTask gives each person a terminal. The page may be empty.
func newTask(p *team, page string) *task {
	k := &task{team: p}
	if page != "" {
		k.page = docstest.Follow(p.t, page)
	}
	k.alice = k.openTerminal("alice")
	k.bob = k.openTerminal("bob")
	k.carol = k.openTerminal("carol")
	return k
}
