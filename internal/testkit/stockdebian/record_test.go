//go:build boot && slow && record

package stockdebian

import (
	_ "embed" // the scripts
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The tests with the tag record set up the machines that TestRecorded of internal/catalogue/unmanaged replays.

var (
	//go:embed testdata/openbao.sh
	openBao string
	//go:embed testdata/container.sh
	inContainer string
)

// OpenBao as its package installs it, and after the report's own fixes.
// B13 fails for the release that tools/openbao pins: a newer release line has ended its fixes.
func TestVerifyPackagedOpenBao(t *testing.T) {
	if os.Getenv(programs["bao"]) == "" {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: OPENBAO_BINARY is not set")
	}
	t.Parallel()
	notApplicable := "B22 B24 E3 E6 E7 E9 E10 E11"
	extended := "E1 E4 E8"
	version := must.Get(exec.Command(os.Getenv(programs["bao"]), "version").Output())
	if allowsSlashes := strings.HasPrefix(string(version), "OpenBao v2.5."); allowsSlashes {
		extended += " E12"
	} else {
		notApplicable += " E12"
	}
	s := install(t, start(t, imageOf(t, "bookworm", "apparmor"), swapFile), "bao", openBao)
	s.record(t, "openbao")
	s.verify(t, "", map[control.Outcome]string{control.Fail: "B2 B3 B7 B11 B13 B15 " + extended, control.Pending: "B8 B9 B10", control.NotApplicable: notApplicable})
	s.mend(t, s.verify(t, s.root, map[control.Outcome]string{control.Fail: "B2 B3 B7 B8 B10 B11 B13 B15 " + extended, control.NotApplicable: notApplicable}))
	if err := s.Reboot(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.unseal(t)
	s.awaitClock(t)
	s.verify(t, s.auditor(t), map[control.Outcome]string{control.Fail: "B3 B7 B11 B13 " + extended, control.NotApplicable: notApplicable})
}

// A server in a container is checked with its files on the host.
func TestVerifyContainer(t *testing.T) {
	image := imageOf(t, "trixie", "apparmor", "crun", "docker-cli", "docker.io", "iptables", "netavark", "podman")
	for _, runtime := range []string{"podman", "docker"} {
		t.Run(runtime, func(t *testing.T) {
			t.Parallel()
			s := install(t, start(t, image, ""), "vault", "runtime="+runtime+" disable_mlock=false options='--cap-add IPC_LOCK --ulimit memlock=-1'\n"+inContainer)
			s.record(t, runtime)
			s.awaitClock(t)
			s.verify(t, "", map[control.Outcome]string{control.Fail: "B2 B6 B7 B11 B13 B15 E1 E2 E8 E12", control.Pending: "B8 B9 B10"})
		})
	}
}
