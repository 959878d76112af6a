//go:build bake && slow

package story

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// newcomer follows docs/start/lab.md. The server and Packer are there already, so that nothing downloads them.
func newcomer(u *user) *terminal {
	k := &task{team: &team{user: u}, page: docstest.Follow(u.t, "docs/start/lab.md")}
	m := k.openTerminal("alice")
	server := " --server-binary bin/vault --server " + servertest.Product().ID
	m.Replace("--platform container", "--platform container"+server, "--platform lab", "--platform lab --nodes 1"+server)
	m.Do(simulateApt)
	return m
}

// simulateApt has apt-get say what it would install on a Debian without any package.
const simulateApt = `
	mkdir -p apt/lists/partial; touch apt/status
	apt=(-o "Dir::State=$PWD/apt" -o "Dir::State::status=$PWD/apt/status" -o "Dir::Cache=$PWD/apt" -o APT::Sandbox::User=root)
	sudo() { apt-get "${apt[@]}" update -qq && "$@" "${apt[@]}" --simulate --no-install-recommends; }`

// inCheckout goes to the repository, with Go and its caches.
func inCheckout(t *testing.T) string {
	settings := must.Get(exec.Command("go", "env", "GOROOT", "GOCACHE", "GOMODCACHE").Output())
	paths := strings.Split(string(settings), "\n")
	return fmt.Sprintf(`export PATH=%q/bin:"$PATH" GOCACHE=%q GOMODCACHE=%q; cd %q`, paths[0], paths[1], paths[2], tooltest.Root(t))
}

// installsFor returns the lines with which apt-get would install the packages that tools/debian-packages lists for a use.
func installsFor(t *testing.T, use string) []string {
	var lines []string
	for line := range strings.Lines(string(must.Get(os.ReadFile(tooltest.Root(t) + "/tools/debian-packages")))) {
		words := strings.Fields(line)
		isPackage := len(words) > 2 && words[0] != "#"
		if isPackage && strings.HasPrefix(strings.Join(words[2:], " "), use) && !isOnEveryDebian(words[0]) {
			lines = append(lines, "Inst "+words[0]+" ")
		}
	}
	return lines
}

func isOnEveryDebian(name string) bool {
	priority, _ := exec.Command("dpkg-query", "--show", "--showformat=${Priority}", name).Output() // Such a package is installed.
	return string(priority) == "required"
}

func TestFirstLab(t *testing.T) {
	m := newcomer(install(t, emptyDisk(t)))
	k := m.task
	m.follows("apt-get install mmdebstrap", slices.Concat(installsFor(t, "bake"), installsFor(t, "the lab"))...)
	m.Do("rm bin/imagebuild bin/hostcheck; " + inCheckout(t))
	m.follows("make install")
	m.Do(`cd "$HOME"; ln -s ../.local/bin/imagebuild bin`) // for the test's own commands

	m.follows("init try ")
	k.removeAtEnd("try")
	const needsAttention = 2
	m.gets(needsAttention, "up try\n", "Test its restore", "TLS name", "3 of 3 voters serve", "exists only on this computer")
	m.follows("vault kv put")
	m.Do("git config --global user.name alice; git config --global user.email alice@example.net")
	m.follows("git init", "yes, from the backup")
	m.follows("lab kill")
	k.types("imagebuild lab status try", "The lab is off.")
	m.follows("vault kv get", "example")
	m.follows("--restore", "Restore")
	k.types(getSecret, "example")

	m.follows("lost-quorum", "all-logins-lost", "imagebuild help lost-quorum")
	k.types("imagebuild node recover try --yes; imagebuild unseal try --yes")
	k.repeats("imagebuild lab status try | grep leader")
	k.types("imagebuild lab drill try --do new-machines --yes; " + up)
	m.follows("--finish")

	k.types("ls try/backups/*.snap.age | tail -n 1 >newest")
	m.keys = "try\n"
	m.follows("destroy try", "from before a restore") // Those backups stay.
	k.types(`test ! -e try/lab.state; test -s newest; test ! -e "$(cat newest)"`)
}
