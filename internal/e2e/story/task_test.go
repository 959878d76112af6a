//go:build bake

package story

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// task is the team with a page, and a terminal for each person.
type task struct {
	*team
	page              *docstest.Guide
	alice, bob, carol *terminal
}

// terminal is the shell of a person who answers every question with yes, unless told otherwise.
type terminal struct {
	*docstest.Shell
	task *task
	name string
	keys string // for the next step
}

func (k *task) openTerminal(name string) *terminal {
	shell := docstest.NewShell(k.t, k.home, k.environment...)
	shell.Do(asHolder(name))
	return &terminal{Shell: shell, task: k, name: name}
}

// waitsForPeople is the exit status with which up asks for key holders.
const waitsForPeople = 3

func asksForHolders(err error) bool {
	exit, hasEnded := errors.AsType[*exec.ExitError](err)
	return hasEnded && exit.ExitCode() == waitsForPeople
}

// follows runs the next step of the page that contains a text. It must succeed, and print further texts.
func (m *terminal) follows(containing string, prints ...string) string {
	m.task.t.Helper()
	return m.gets(0, containing, prints...)
}

func (m *terminal) gets(status int, containing string, prints ...string) string {
	t := m.task.t
	t.Helper()
	step := m.task.page.Step(containing)
	m.Stdin = commandtest.Keyboard(t, m.keys+strings.Repeat("yes\n", 50))
	m.keys = ""
	began := time.Now()
	output, err := m.Try(step)
	t.Logf("%s$ %s%s(%s)", m.name, m.Replaced(step.Text), output, time.Since(began).Round(time.Second))
	var exit *exec.ExitError
	asExpected := err == nil && status == 0 || errors.As(err, &exit) && exit.ExitCode() == status
	if !asExpected {
		t.Fatalf("%s: the commands have ended with the error %v, want the status %d", step.Place, err, status)
	}
	m.task.requireTexts(output, prints)
	return output
}

// whileBobUnseals has a second holder give a share to each server that restarts during a change.
func (k *task) whileBobUnseals(change func()) {
	k.whileBobRuns("imagebuild unseal prod --wait", change)
}

func (k *task) whileBobRuns(command string, change func()) {
	bob := k.begins("bob", command)
	bob.AwaitOutput(k.t, "staying until")
	change()
	bob.Stop(os.Interrupt)
	k.types(upProd) // It records the holder's proof.
}

// whileHoldersUnseal is for the commands that do not give alice's share.
func (k *task) whileHoldersUnseal(change func()) {
	k.whileBobUnseals(func() {
		carol := k.begins("carol", "imagebuild unseal prod --wait")
		carol.AwaitOutput(k.t, "staying until")
		change()
		k.repeats("imagebuild status prod | grep '3 of 3 voters serve'") // The commands do not wait for the last node's shares.
		carol.Stop(os.Interrupt)
	})
}

const (
	prodInventory = "prod/" + containersFile
	prodTemplate  = "prod/image/image.pkr.hcl"
)

// addToNodes adds a block to the inventory's shared node block.
func (k *task) addToNodes(block string) { k.edit(prodInventory, `auth "cert" \{\}`, "$0\n"+block) }

func (k *task) addCredentials(lines string) { k.edit(prodInventory, `credentials = \[`, "$0\n"+lines) }

func (k *task) setParameter(line string) { k.edit(prodTemplate, `parameters = \{`, "$0\n"+line) }

func (k *task) write(name, content string) {
	must.NoError(k.t, os.WriteFile(filepath.Join(k.home, name), []byte(content), 0o600))
}

// find returns the first group of a pattern in an output.
func (k *task) find(pattern, output string) string {
	k.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(output)
	if match == nil {
		k.t.Fatalf("the output contains no %s", pattern)
	}
	return match[1]
}

func (k *task) activeNode() string {
	return k.find(`(prod-\d) +\S+ +active`, k.types("imagebuild status prod || true"))
}

// requireChange requires that a script prints something else after a change, in every line.
func (k *task) requireChange(script string, change func()) {
	k.t.Helper()
	before := k.types(script)
	change()
	after := k.types(script)
	for line := range strings.Lines(after) {
		if strings.Contains(before, line) {
			k.t.Fatalf("%s still prints %s", script, line)
		}
	}
	if before == "" || after == "" {
		k.t.Fatalf("%s has printed nothing", script)
	}
}

// fetchRootToken has the key holders generate a root token, and puts it into alice's terminal.
func (k *task) fetchRootToken() {
	k.generateRootToken()
	k.alice.Do(loginProd + "VAULT_TOKEN=$(imagebuild shares print prod root-token)")
}

func (k *task) makeChange() {
	k.alice.follows("imagebuild status prod", "3 of 3 voters serve", "yes, from the backup", "Last backup", "Expires next")
	k.edit(prodInventory, `"30d"`, `"20d"`)
	k.alice.follows("imagebuild up prod", commandtest.Question, "applied the new node.hcl")
}

func (k *task) backUp() {
	backup := k.find(`(prod\.\S+\.snap\.age)`, k.alice.follows("snapshot take"))
	k.alice.follows("snapshot fetch", backup)
	k.types("cp .ssh/id_ed25519 alice.txt; cp bob/.ssh/id_ed25519 bob.txt")
	k.alice.follows("snapshot rehearse", backup, "restored and unsealed")
	k.types("test -s prod/backups/" + backup + ".restored.json")
	k.alice.Replace("prod-1", k.activeNode())
	k.alice.follows("hostcheck-snapshot", backup, "verified and read back")
}

func (k *task) readPartitioning() {
	k.alice.Replace("NODE", "prod-2")
	k.alice.follows("imagebuild node logs", "strongroom-partitions.service", "systemd-repart.service")
}

func (k *task) upgradeNodes() {
	const images = quiet + `imagebuild status prod | awk '/^prod-/ {print $NF}'`
	upgrade := func() {
		// Whether Debian has fixes today is not up to the test, so it pins a package that is older than the archive's.
		k.edit("prod/image/strongroom.lock", `("name":"adduser","version":")[^"]+`, "${1}1.0")
		k.alice.follows("--update", "with Debian's fixes (1 upgraded)", "Take a backup", "pass verification")
		k.types(`! grep '"adduser","version":"1.0"' prod/image/strongroom.lock`)

		// Other releases of the server would have to be downloaded, so another edit of the template stands for its version.
		k.setParameter(`certificate_days = "7"`)
		k.requireChange(images, func() { k.alice.follows("imagebuild up prod\n", "in place, and reboot") })
	}
	k.page.Step("--wait").RunWith(func(command string) { k.whileBobRuns(command, upgrade) })
	k.alice.follows("--boot -1", "Shutting down")
}
