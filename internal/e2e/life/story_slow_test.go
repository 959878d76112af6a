//go:build slow

package life

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/testkit/writertest"
)

// The exit codes of up.
const (
	refused        = 1
	hasSteps       = 2
	waitsForPeople = 3
)

const (
	up     = "imagebuild up prod --yes"
	unseal = "imagebuild unseal prod --yes"
)

// machine is what a person in the room knows of a machine, and can do with it.
type machine struct {
	mac, bmc, fingerprint string
	cutPower              func()
}

const bmcPassword = "the-password-of-all-BMCs"

// story is one cluster and its people. alice, bob and carol are its first key holders, and alice its first admin. dave comes later.
type story struct {
	*containers
	machines                []machine
	alice, bob, carol, dave *person
	writer                  *writertest.Writer
	production, seals       *docstest.Guide
}

type chapter struct {
	title string
	play  func(*story)
}

func tell(t *testing.T, chapters []chapter) {
	nstest.NeedRoot(t)
	servertest.Program(t)
	programs := world.Build(t, "hostcheck", "imagebuild")
	if !nstest.Inside(t) {
		return
	}
	c := newContainers(t, programs)
	s := &story{containers: c, alice: c.hire("alice"), bob: c.hire("bob"), carol: c.hire("carol"), dave: c.hire("dave")}
	s.production = docstest.Follow(t, "docs/start/production.md")
	s.seals = docstest.Follow(t, "docs/operate/seals.md")
	for _, c := range chapters {
		began := time.Now()
		s.say("chapter", c.title)
		c.play(s)
		if s.writer != nil {
			s.writer.RequireAllKept(t)
		}
		s.requireNoSecretInClear()
		s.say("chapter", fmt.Sprintf("%s took %s", c.title, time.Since(began).Round(time.Second)))
	}
	s.writer.Finish(t)
	s.requireFirstSecret(s.alice.logsIn())
}

func (s *story) requireFirstSecret(admin *person) {
	if stored := admin.runs("vault kv get -field=password secret/first"); stored != "example" {
		s.t.Fatalf("the first secret is %q", stored)
	}
}

// startWriter gives an application a token of its own, which outlasts the admin's. It turns to the next node after each failure.
func (s *story) startWriter(admin *person) {
	admin.runs("echo '" + writertest.Policy + "' | vault policy write writer -")
	token := string(must.Get(admin.shell("vault token create -orphan -policy=writer -ttl=24h -field=token").Output()))
	ca := []byte(admin.reads("prod/" + clusterdir.ClusterCA))
	var turn atomic.Int32
	s.writer = writertest.Start(s.t, writertest.Options{Connect: func() *api.Client {
		return writertest.Direct("https://"+s.address(int(turn.Add(1))%3)+":8200", "vault.example.net", ca, token)
	}})
}

// describeWith passes further flags to init.
func (s *story) describeWith(flags string) {
	write(s.alice.path("bmc-password"), []byte(bmcPassword+"\n"))
	s.alice.collectsKeys(s.alice, s.bob, s.carol, s.dave)
	flags = " --bmc-username admin --bmc-password-file bmc-password" +
		" --server " + servertest.Product().ID + " --server-binary " + s.server + " " + s.answers() + flags
	s.production.Step("--platform rack").RunWith(func(line string) {
		s.alice.does(strings.ReplaceAll(strings.TrimSpace(line), "10.1.0.11", s.address(0)) + flags)
	})
	s.alice.gets(refused, up, "<fill in>")

	for range strings.Count(s.alice.reads(inventory), `machine "`) {
		m := s.deliver()
		s.machines = append(s.machines, m)
		s.alice.edits(inventory, `mac += "<fill in>"`, fmt.Sprintf("mac = %q", m.mac))
		s.alice.edits(inventory, `\baddress += "<fill in>"`, fmt.Sprintf("address = %q\n    fingerprint = %q", m.bmc, m.fingerprint))
	}
	s.adapt(s.alice)
}

func (s *story) start() {
	s.alice.confirms(s.production.Step("imagebuild up"), waitsForPeople, "https://vault.example.net:8200", "imagebuild unseal prod")
	s.alice.sharesWith(s.bob, s.carol)
	for _, p := range []*person{s.bob, s.carol} {
		p.confirms(s.production.Step("imagebuild unseal"), 0, "Saved the share of "+p.name)
	}

	s.alice.pastes(s.production.Step("vault kv put"))
	shell := s.alice.logsIn()
	s.requireFirstSecret(shell)
	s.startWriter(shell)
	s.completes(s.alice)
}

func (s *story) appointAdmins() {
	write(s.alice.path("prod/keys/admins/bob.pub"), s.bob.publicKey())
	write(s.alice.path("prod/keys/admins/carol.pub"), s.carol.publicKey())
	s.alice.does(up, "Give the admin bob", "Give the admin carol")
	s.alice.sharesWith(s.bob, s.carol)
}

// completes has up wait for the servers that were just unsealed.
func (s *story) completes(p *person) {
	p.does(up, fmt.Sprintf("serves with %[1]d of %[1]d nodes", len(s.machines)))
}

func (s *story) findNothingToDo() {
	s.alice.sharesWith(s.bob, s.carol)
	s.bob.does(up, "There is nothing to do.")
	s.bob.does("imagebuild up prod --dry-run", "There is nothing to do.")
	s.bob.does("imagebuild status prod", "prod-1", "prod-2", "prod-3", "yes, from the backup")
	if changes := s.bob.git("status", "--porcelain"); changes != "" {
		s.t.Errorf("with nothing to do, the directory has changed:\n%s", changes)
	}
}

// rekey replaces carol by dave.
func (s *story) rekey() {
	write(s.alice.path("prod/keys/holders/dave.pub"), s.dave.publicKey())
	s.alice.does(up, "dave")
	s.alice.sharesWith(s.bob, s.dave)

	s.alice.does(`imagebuild rekey start prod --holder alice --holder bob --holder dave=dave.pub --threshold 2 --yes`)
	s.alice.does("imagebuild rekey approve prod --yes")
	s.bob.does("imagebuild rekey approve prod --yes")
	s.dave.does("imagebuild rekey approve prod --yes", "only the new shares are valid")
	s.alice.does(unseal, "Saved the share of alice")

	for _, key := range must.Get(filepath.Glob(s.alice.path("prod/keys/*/carol.pub"))) {
		must.NoError(s.t, os.Remove(key))
	}
	s.alice.does(up, "carol")
	s.alice.sharesWith(s.bob, s.carol, s.dave)
	s.carol.gets(refused, "imagebuild login prod")
}

func (s *story) replace() {
	s.alice.gets(waitsForPeople, up+" --replace-machine prod-1", "ERASE ITS DISK")
	s.alice.sharesWith(s.dave)
	// A new server may try the shares before it has replayed the rekey from the log. The page then has the holders repeat.
	if first := s.dave.begins(unseal); first.awaitEnd() != 0 {
		first.requireEnd(refused, "has accepted enough shares, and is still sealed")
		s.alice.does(unseal)
		s.dave.does(unseal)
	}
	s.completes(s.alice)
}

// exchange cuts the power of a machine for good, and puts a new one into its block.
func (s *story) exchange(p *person, i int) {
	lost := s.machines[i]
	lost.cutPower()
	s.machines[i] = s.deliver()
	write(p.path(inventory), []byte(withMachine(p.reads(inventory), lost, s.machines[i])))
}

func withMachine(text string, old, next machine) string {
	return strings.NewReplacer(old.mac, next.mac, strconv.Quote(old.bmc), strconv.Quote(next.bmc), old.fingerprint, next.fingerprint).Replace(text)
}

const allAreLost = " --replace-machine prod-1,prod-2,prod-3"

func (s *story) restore() {
	s.alice.sharesWith(s.bob)
	// No backup contains the writes that follow it.
	s.writer.Stop()
	s.bob.does("imagebuild snapshot take prod --yes")
	s.bob.does("imagebuild snapshot fetch prod")

	for i := range s.machines {
		s.exchange(s.bob, i)
	}
	s.bob.gets(refused, up, "--restore")
	s.bob.sharesWith(s.dave)
	const restore = up + " --restore prod/backups"
	const first = " --node prod-1"
	s.bob.gets(waitsForPeople, restore+allAreLost, "imagebuild unseal prod"+first)
	s.dave.does(unseal + first)
	s.bob.gets(waitsForPeople, restore, "must unseal prod-2, prod-3")
	s.dave.does(unseal)
	s.completes(s.bob)
	s.bob.gets(refused, restore, "up will not restore")
	s.bob.sharesWith(s.alice)
	s.alice.does(up, "There is nothing to do.")
	s.writer.Resume()
}
