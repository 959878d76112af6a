package nstest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func currentNetwork() string { return must.Get(os.Readlink(ownNetwork)) }

func TestInnerRunHasANetworkOfItsOwn(t *testing.T) {
	t.Run("a name (with a pattern)", func(t *testing.T) {
		if !Inside(t, "OUTER="+currentNetwork()) {
			return
		}
		if outer := os.Getenv("OUTER"); outer == "" || outer == currentNetwork() {
			t.Errorf("the outer network is %q, and the inner network is %q", outer, currentNetwork())
		}
		if must.Get(net.InterfaceByName("lo")).Flags&net.FlagUp == 0 {
			t.Error("the loopback interface is down")
		}
	})
}

func TestNetworkIsEnteredAndLeft(t *testing.T) {
	before := currentNetwork()
	n := NewNetwork(t)
	var inside string
	n.Do(func() { inside = currentNetwork() })
	if inside == before || currentNetwork() != before {
		t.Errorf("before: %s, inside: %s, after: %s", before, inside, currentNetwork())
	}
	if got := string(must.Get(n.Command("readlink", "-n", ownNetwork).Output())); got != inside {
		t.Errorf("the command ran in %s, want %s", got, inside)
	}
}

func TestHostIsNotJoinedBeforeItIsPrepared(t *testing.T) {
	NeedRoot(t)
	dir := t.TempDir()
	must.NoError(t, os.Symlink(must.Get(exec.LookPath("sleep")), filepath.Join(dir, "systemd")))
	const slowBoot = `sleep 1; touch "$0/prepared"; exec "$0/systemd" infinity`
	pid := StartHost(t, Command(t.Context(), Mount+PID, "sh", "-ec", slowBoot, dir))
	if out, err := Join(t.Context(), pid, "ls", filepath.Join(dir, "prepared")).CombinedOutput(); err != nil {
		t.Errorf("the host was joined too early: %v: %s", err, out)
	}
}
