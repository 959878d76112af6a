//go:build boot

package boot

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// colors are the escape sequences of systemd's console output.
var colors = regexp.MustCompile(`\x1b\[[0-9;:]*m`)

// consoleOf returns what a machine has written to its console so far.
func consoleOf(t testing.TB, node *imagelab.Node) string {
	t.Helper()
	console, err := os.ReadFile(node.ConsoleLog())
	must.NoError(t, err)
	return colors.ReplaceAllString(string(console), "")
}

func requireConsole(t *testing.T, node *imagelab.Node, texts ...string) {
	t.Helper()
	console := consoleOf(t, node)
	for _, text := range texts {
		if !strings.Contains(console, text) {
			t.Errorf("the console does not show %q", text)
		}
	}
}

func forbidConsole(t *testing.T, node *imagelab.Node, texts ...string) {
	t.Helper()
	console := consoleOf(t, node)
	for _, text := range texts {
		if strings.Contains(console, text) {
			t.Errorf("the console shows %q", text)
		}
	}
}

// awaitConsole waits until the console has shown each text.
func awaitConsole(t testing.TB, node *imagelab.Node, texts ...string) {
	t.Helper()
	for _, text := range texts {
		await(t, node, "the console", bootTimeout, func(context.Context) error {
			if !strings.Contains(consoleOf(t, node), text) {
				return fmt.Errorf("it does not show %q", text)
			}
			return nil
		})
	}
}

var (
	policyLoaded  = regexp.MustCompile(`apparmor="STATUS" operation="profile_(load|replace)".* name="([a-z-]+)"`)
	accessRefused = regexp.MustCompile(`.*(apparmor="DENIED"|audit: type=1326 ).*`)
)

// requireUndisturbed requires that neither AppArmor nor a seccomp filter has refused anything. The loading of a profile
// shows that the kernel writes such events to the console at all.
func requireUndisturbed(t *testing.T, node *imagelab.Node) {
	t.Helper()
	console := consoleOf(t, node)
	// One is enough, because the kernel prints at most ten such lines in five seconds. The gate checks all profiles.
	if !policyLoaded.MatchString(console) {
		t.Error("the console shows the loading of no AppArmor profile")
	}
	for _, line := range accessRefused.FindAllString(console, -1) {
		t.Errorf("the sandbox refused something: %s", line)
	}
}
