package scaffold

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// dialogue requires the questions to which it has an answer in their order, and presses Enter at all others.
// The input ends at the answer endOfInput.
type dialogue struct {
	steps  [][2]string // the beginning of a prompt, and the answer
	screen strings.Builder
}

const endOfInput = "\x04"

func (d *dialogue) Say(sentence string) { d.screen.WriteString(sentence + "\n") }

func (d *dialogue) Ask(prompt string, _ bool) (answer string, err error) {
	d.Say(prompt)
	if len(d.steps) > 0 && strings.HasPrefix(prompt, d.steps[0][0]) {
		answer = d.steps[0][1]
		d.steps = d.steps[1:]
	}
	if answer == endOfInput || strings.Count(d.screen.String(), "\n") > 200 {
		return "", io.EOF
	}
	return answer, nil
}

// converse returns the inventory that init has written after a dialogue.
func converse(t *testing.T, flags string, steps ...[2]string) (inventory, screen string) {
	t.Helper()
	d := &dialogue{steps: steps}
	if !slices.ContainsFunc(steps, func(step [2]string) bool { return step[0] == "Key holders" }) {
		flags += " threshold:1"
	}
	r := request("platform:vm hypervisor:libvirt operators:192.0.2.5 " + flags)
	r.Terminal = d
	if _, err := Init(t.Context(), r); err != nil || len(d.steps) > 0 {
		t.Fatalf("got %v, with %q left, after\n%s", err, d.steps, &d.screen)
	}
	return string(must.Get(os.ReadFile("prod/libvirt.hcl"))), d.screen.String()
}

func TestLastCheckAsksOnlyForTheAnswerThatIsWrong(t *testing.T) {
	newUser(t)
	inventory, screen := converse(t, "",
		[2]string{"DNS name", "vault.example.net"},
		[2]string{"Address of the first", "192.0.2.11/24"},
		[2]string{"Default gateway", "192.0.2.1"},
		[2]string{"Answer to change", ""},
		[2]string{"DNS servers", "192.0.2.53, 192.0.2.54"})
	if !strings.Contains(inventory, `["192.0.2.53", "192.0.2.54"]`) || strings.Count(screen, "Default gateway") != 1 {
		t.Errorf("got\n%s\nafter\n%s", inventory, screen)
	}
}

func TestChangedAnswerRenewsWhatDependsOnIt(t *testing.T) {
	newUser(t)
	inventory, _ := converse(t, "",
		[2]string{"DNS name", "vault.example.net"},
		[2]string{"Address of the first", "192.0.2.11/24"},
		[2]string{"Default gateway", "192.0.2.1"},
		[2]string{"Answer to change", "nothing"},
		[2]string{"Answer to change", "--node-address"},
		[2]string{"Address of the first", "198.51.100.11/24"},
		[2]string{"Default gateway", ""},
		[2]string{"Networks of the clients [198.51.100.0/24]", ""})
	if strings.Contains(inventory, "192.0.2.0/24") {
		t.Errorf("the proposal for the earlier address has stayed:\n%s", inventory)
	}
}

func TestMistakesAreCaughtAtTheirQuestion(t *testing.T) {
	newUser(t)
	put(t, "alice's key.pub", []byte(sshLine(newSSHKey())))
	_, screen := converse(t, "dns:192.0.2.53 gateway:203.0.113.1",
		[2]string{"DNS name", "vault.example.net"},
		[2]string{"Key holders", `alice="alice's key.pub"`},
		[2]string{"  Another", "bob=alice's key.pub"},
		[2]string{"Number of key", "1"},
		[2]string{"Admins", "bob"},
		[2]string{"Admins", "alice"},
		[2]string{"Address of the first", "192.0.2.11/24"},
		[2]string{"  Another", "198.51.100.11/24"},
		[2]string{"Default gateway", "198.51.100.12"},
		[2]string{"Default gateway", "192.0.2.1"},
		[2]string{"  Another", "198.51.100.1"})
	for _, want := range []string{"the same public key", "bob is not a holder", "203.0.113.1 is in none", "the address of a node"} {
		if !strings.Contains(screen, want) || strings.Contains(screen, "Answer to change") {
			t.Fatalf("%q is missing or late:\n%s", want, screen)
		}
	}
}

func TestEnterAcceptsNoThresholdThatRequiresEveryHolder(t *testing.T) {
	newUser(t)
	_, screen := converse(t, "node-address:192.0.2.11/24 admin:a",
		[2]string{"DNS name", "vault.example.net"},
		[2]string{"Key holders", "a=" + strings.TrimSpace(sshLine(newSSHKey()))},
		[2]string{"Number of key", ""},
		[2]string{"Answer to change, by its flag [holder]", "threshold"},
		[2]string{"Number of key", "1"})
	if !strings.Contains(screen, "one lost key could lose all data") {
		t.Errorf("the reason is missing:\n%s", screen)
	}
}

func TestFlagWithoutEffectCanBeDropped(t *testing.T) {
	newUser(t)
	converse(t, "node-address:192.0.2.11/24 backup-access-key:id",
		[2]string{"DNS name", "vault.example.net"},
		[2]string{"Answer to change, by its flag [backup-access-key]", ""})
}

func TestEndedInputLeavesTheAnswersAsACommand(t *testing.T) {
	newUser(t)
	d := &dialogue{steps: [][2]string{{"Platform", "rack"}, {"DNS name", "vault.example.net"}, {"Address of the first", "192.0.2.11/24"},
		{"Networks of the admin", "192.0.2.5"}, {"Name or address", "192.0.2.5"}, {"Password", "hunter2"}, {"Machines", endOfInput}}}
	r := request("threshold:1 bmc-username:a'b debian-mirror:http://mirror.example.net/debian")
	r.Terminal = d
	_, err := Init(t.Context(), r)
	shown := fmt.Sprintln(&d.screen, hints.Render(err))
	for _, want := range []string{"imagebuild init prod --platform rack --name vault.example.net ", "--node-address 192.0.2.11/24",
		`--bmc-username 'a'"'"'b'`, "--debian-mirror http://mirror.example.net/debian"} {
		if err == nil || !strings.Contains(shown, want) || strings.Contains(shown, "hunter2") {
			t.Fatalf("want %q and no password:\n%s", want, shown)
		}
	}
}

func TestRefusedFlagStaysOutOfTheShownCommand(t *testing.T) {
	newUser(t)
	d := &dialogue{steps: [][2]string{{"Platform", "rack"}}}
	r := request("name:vault.example.net bmc-password-file:hunter2")
	r.Terminal = d
	_, err := Init(t.Context(), r)
	if err == nil || !strings.HasSuffix(d.screen.String(), "init prod --platform rack --name vault.example.net\n") {
		t.Errorf("got %v after\n%s", err, &d.screen)
	}
}
