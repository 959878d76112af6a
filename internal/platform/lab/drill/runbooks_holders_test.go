package drill

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// These procedures have no drill, because the lab has only one key share, and unseals its nodes by itself.
const (
	holderLeaves = "a-key-holder-leaves"
	powerCut     = "power-cut-of-all-nodes"
)

// byPeople matches a command whose comment names the people who run it, each on their own computer.
var byPeople = regexp.MustCompile(`(?m)^[ \t]*(imagebuild .*?) +# ([a-z, ]+)$`)

func onOwnComputers(commands string) string {
	return byPeople.ReplaceAllStringFunc(commands, func(line string) (script string) {
		parts := byPeople.FindStringSubmatch(line)
		for name := range strings.SplitSeq(parts[2], ", ") {
			script += fmt.Sprintf("STRONGROOM_IDENTITY=%s.key %s --share-dir %[1]s\n", name, parts[1])
		}
		return script
	})
}

// practiseAsHolders follows both procedures in one cluster, so that the power cut tests the new shares.
func practiseAsHolders(t *testing.T, page map[string][]step, programs string) {
	server := servertest.Program(t)
	if !world.Enter(t) {
		return
	}
	s := newSite(t, programs+"/hostcheck", server, 512)
	s.shamir = true
	s.provide()
	sh := s.stage("new-ca", programs, server) // That drill breaks nothing, and provides an operator's files.
	for _, name := range []string{"alice", "bob", "carol", "dave"} {
		key := must.Get(agekey.Generate())
		sh.follow(step{commands: fmt.Sprintf("echo %[2]s > %[1]s.key; echo %[3]s > %[1]s.pub", name, key, key.Recipient())})
	}
	sh.follow(step{prints: []string{"only the new shares are valid"}, commands: `
		export VAULT_TOKEN=$(vault login -token-only -method=cert name=break-glass)
		imagebuild rekey start --holder={alice=alice,bob=bob,carol=carol}.pub --threshold 2 --with-token --yes
		imagebuild rekey approve --yes
		imagebuild rekey approve # alice, carol
		imagebuild shares fetch # bob`})
	for _, next := range page[holderLeaves] {
		sh.follow(next)
	}

	for _, n := range s.nodes {
		n.Kill()
	}
	for _, n := range s.nodes {
		n.Start()
	}
	sh.follow(page[powerCut][0])
	if out, err := sh.run("imagebuild unseal # carol"); err == nil || !strings.Contains(out, "rekey has replaced it") {
		t.Fatalf("the holder who has left gets the error %v:\n%s", err, out)
	}
	for _, next := range page[powerCut][1:] {
		sh.follow(next)
	}
	sh.follow(step{commands: "vault read drill/writes/20", prints: []string{"value 20"}})
}
