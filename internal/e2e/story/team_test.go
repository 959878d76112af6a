//go:build bake

package story

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/testkit/accounttest"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/promtest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

const (
	loginProd      = `variables=$(imagebuild login prod); eval "$variables"; `
	upProd         = "imagebuild up prod --yes"
	printClusterID = `vault status | awk '/^Cluster ID/ {print $3}'`
	identityFile   = ".config/strongroom/identity.txt"
)

// team keeps a lab of containers. alice is the admin of the directory prod, and two of alice, bob and carol must give their
// shares. They all use one copy of the directory.
type team struct {
	*user
	*prod
}

// prod is what all chapters share.
type prod struct {
	lasting      *user  // for services that the cluster still needs after a chapter
	disks        string // the file system of the lab's state
	prometheus   *promtest.Watcher
	writer       *writer
	company      *company // nil until the nodes have a bucket
	hadRootToken bool
}

// in returns the same people and cluster for a subtest.
func (p *team) in(t *testing.T) *team {
	u := *p.lasting
	u.t = t
	return &team{user: &u, prod: p.prod}
}

// newTeam installs the programs, and gives the people both kinds of keys.
func newTeam(t *testing.T) *team {
	disks := emptyDisk(t)
	u := install(t, emptyDisk(t))
	p := &team{user: u, prod: &prod{lasting: u, disks: disks}}
	p.makeSSHKey("alice")
	p.makeSSHKey("bob")
	p.makeAgeKey("carol")
	p.types("mkdir bin/program; mv bin/imagebuild bin/program; ln -s ../hostcheck bin/program")
	must.NoError(t, os.WriteFile(filepath.Join(p.home, "bin/imagebuild"), []byte(committingStatus), 0o755))
	return p
}

// start takes the defaults of init.
func (p *team) start() {
	p.types("imagebuild init prod --platform container --server-binary bin/vault --server " + servertest.Product().ID +
		" --holder alice=alice.pub --holder bob=bob.pub --holder carol=carol.pub")
	p.useOwnDisks()
	p.t.Cleanup(func() {
		if p.t.Failed() {
			p.types("tail -n 60 prod/lab.state/lab.log prod/lab.state/*/console.log || true")
		}
		p.types("imagebuild lab remove prod --yes")
	})
	p.publish()
	p.complete()
	p.types(loginProd + "vault secrets enable -path=secret kv-v2")
	p.repeats(loginProd + "vault kv put secret/first password=example")
	p.writer = startWriter(p.user, "prod")
}

// useOwnDisks puts the next lab on the file system that a chapter can fill. The removal of a lab deletes only the link.
func (p *team) useOwnDisks() {
	p.types(`find "` + p.disks + `" -mindepth 1 -delete`)
	must.NoError(p.t, os.Symlink(p.disks, filepath.Join(p.home, "prod", stateDir)))
}

// committingStatus is imagebuild for a team that has committed each change, as the pages ask, before it looks at the status.
const committingStatus = `#!/bin/sh
if [ "$1 $2" = "status prod" ]; then
	git -C prod add --all && git -C prod -c user.name=alice -c user.email=alice@example.net commit -qm change && git -C prod push -qu origin main
fi >/dev/null 2>&1
exec "${0%/*}/program/imagebuild" "$@"
`

// publish gives the directory a remote, and a shared folder for its backups.
func (p *team) publish() {
	p.types(`mkdir -p shared/backups; ln -s "$PWD/shared/backups" prod/backups
		git init -q --bare -b main shared/prod.git; git -C prod init -q -b main; git -C prod remote add origin "$PWD/shared/prod.git"`)
	accounttest.Share(p.t, p.sharedFolder())
}

func (p *team) sharedFolder() string { return filepath.Join(p.home, "shared/backups") }

// requireHealth requires that nothing is left to do.
func (p *team) requireHealth() { p.types("imagebuild up prod --dry-run; imagebuild status prod") }

// requireKeptData requires that the cluster has all its secrets, and that another user id can use the shared folder.
func (p *team) requireKeptData() {
	p.writer.RequireAllKept(p.t)
	p.types(loginProd+"vault kv get -field=password secret/first", "example")
	must.NoError(p.t, accounttest.Colleague.Use(p.sharedFolder()))
}

// makeAgeKey gives a person a new workstation, and alice its public key.
func (p *team) makeAgeKey(name string) {
	key := must.Get(agekey.Generate())
	file := filepath.Join(p.home, homeOf(name), identityFile)
	must.NoError(p.t, os.RemoveAll(filepath.Dir(file)))
	must.NoError(p.t, os.MkdirAll(filepath.Dir(file), 0o700))
	must.NoError(p.t, os.WriteFile(file, []byte(key.String()+"\n"), 0o600))
	must.NoError(p.t, os.WriteFile(filepath.Join(p.home, name+".pub"), []byte(key.Recipient().String()+"\n"), 0o600))
}

// makeSSHKey does the same with the key that imagebuild finds by default.
func (p *team) makeSSHKey(name string) {
	p.types(asHolder(name) + `mkdir -p "$HOME/.ssh"; rm -rf "$HOME"/.ssh/* "$HOME/.config"
		ssh-keygen -q -t ed25519 -N '' -f "$HOME/.ssh/id_ed25519"
		cp "$HOME/.ssh/id_ed25519.pub" ` + name + ".pub")
}

// complete starts and unseals whatever is missing.
func (p *team) complete() {
	p.types(upProd + " || test $? = 3") // It waits for a second share.
	for _, file := range must.Get(os.ReadDir(filepath.Join(p.home, "prod/keys/holders"))) {
		if name, isKey := strings.CutSuffix(file.Name(), ".pub"); isKey && name != "alice" {
			p.types(asHolder(name) + "imagebuild unseal prod --yes")
		}
	}
	p.types(upProd)
}

func (p *team) generateRootToken() {
	p.hadRootToken = true
	p.types("imagebuild generate-root start prod --for alice=prod/keys/admins/alice.pub --yes")
	for _, name := range []string{"alice", "bob"} {
		p.types(asHolder(name) + "imagebuild generate-root approve prod --yes")
	}
	p.types("imagebuild shares fetch prod --yes")
}

func (p *team) rekey() {
	p.types(loginProd + `imagebuild rekey start --login "$STRONGROOM_BREAK_GLASS" --yes`)
	for _, name := range []string{"alice", "bob", "alice"} { // Two approvals, of which the last is also the first of two proofs.
		p.types(asHolder(name) + "imagebuild rekey approve prod --yes")
	}
	p.complete()
}

// edit replaces each match of a pattern in a file below the user's home.
func (u *user) edit(name, pattern, replacement string) {
	u.t.Helper()
	path := filepath.Join(u.home, name)
	content := must.Get(os.ReadFile(path))
	place := regexp.MustCompile(pattern)
	if !place.Match(content) {
		u.t.Fatalf("%s contains no %s", path, pattern)
	}
	must.NoError(u.t, os.WriteFile(path, place.ReplaceAll(content, []byte(replacement)), 0o600))
}

// homeOf is relative to alice's home.
func homeOf(name string) string {
	if name == "alice" {
		return ""
	}
	return "/" + name
}

// asHolder begins a script of a person.
func asHolder(name string) string { return `export HOME="$PWD` + homeOf(name) + `"; ` }

// lookingTime allows for the agents, which take up to five minutes to log in again.
const lookingTime = 6 * time.Minute

// begins starts one command, which ends with the subtest at the latest.
func (u *user) begins(name, command string) *proctest.Process {
	shell := exec.Command("sh", "-ec", asHolder(name)+"exec "+strings.TrimSpace(command))
	shell.Dir = u.home
	shell.Env = u.environment
	shell.Stdin = commandtest.Agreeing(u.t)
	return proctest.Start(u.t, shell)
}

// repeats runs a script until it succeeds.
func (p *team) repeats(script string) {
	p.t.Helper()
	succeeded := eventually.Every(2*time.Second, lookingTime, func() bool {
		_, err := p.run(script)
		return err == nil
	})
	if !succeeded {
		p.t.Fatalf("%s: no success within %s", script, lookingTime)
	}
}
