package hypervisor

import (
	"errors"
	"log/slog"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

func noPort(uint16) bool { return false }

// serve runs a lab without machines in this process.
func serve(t *testing.T, l Lab) (proxy string, ended <-chan error) {
	result := make(chan error, 1)
	go func() { result <- l.Serve(t.Context(), slog.New(slog.DiscardHandler), noPort) }()
	eventually.True(t, "the lab answers", time.Minute, func() bool {
		proxy = must.Get(l.Status(t.Context())).Proxy
		return proxy != ""
	})
	return proxy, result
}

func TestLabReturnsAfterACrashWithItsProxyAndRunsOnlyOnce(t *testing.T) {
	l := Lab(filepath.Join(t.TempDir(), strings.Repeat("long", 30)))
	must.NoError(t, l.Stop(t.Context()))
	must.NoError(t, os.Mkdir(string(l), 0o755))
	port := strconv.Itoa(porttest.Reserve(t))
	for _, leftover := range []string{portFile, "control", lockFile} {
		must.NoError(t, os.WriteFile(l.path(leftover), []byte(port), 0o600))
	}
	proxy, ended := serve(t, l)
	if proxy != "http://127.0.0.1:"+port {
		t.Errorf("the proxy is %s, and had the port %s", proxy, port)
	}
	if err := l.Serve(t.Context(), slog.New(slog.DiscardHandler), noPort); !errors.Is(err, syscall.EWOULDBLOCK) {
		t.Errorf("a second process: %v", err)
	}
	must.NoError(t, l.Stop(t.Context()))
	must.NoError(t, <-ended)
	if status := must.Get(l.Status(t.Context())); status.Proxy != "" {
		t.Errorf("a stopped lab has the status %+v", status)
	}
}

func TestLabEndsWhenItsDirectoryIsDeleted(t *testing.T) {
	l := Lab(t.TempDir())
	_, ended := serve(t, l)
	must.NoError(t, os.RemoveAll(string(l)))
	must.NoError(t, <-ended)
}

func TestFailedStartNamesTheLog(t *testing.T) {
	l := Lab(t.TempDir())
	if err := l.SwitchOn(t.Context(), Machine{}, (*exec.Cmd).Start, "false"); err == nil || !strings.Contains(hints.Render(err), l.path(logFile)) {
		t.Errorf("the error is %v", err)
	}
}

func TestMachineIsCreatedWholeAndNeverAgain(t *testing.T) {
	l := Lab(t.TempDir())
	parts := Parts{Image: l.path("image"), Seed: make([]byte, 2048), Firmware: []byte("first")}
	if err := l.Create(t.Context(), "a", parts); err == nil || must.Get(l.Has("a")) {
		t.Fatalf("without an image: %v", err)
	}
	must.NoError(t, os.WriteFile(parts.Image, make([]byte, 4096), 0o600))
	must.NoError(t, l.Create(t.Context(), "a", parts))
	must.NoError(t, l.Create(t.Context(), "a", Parts{}))
	must.NoError(t, l.Destroy(t.Context(), ""))
	if firmware := must.Get(os.ReadFile(l.path("a", firmwareFile))); string(firmware) != "first" {
		t.Errorf("the firmware has become %q", firmware)
	}
	must.NoError(t, l.Destroy(t.Context(), "a"))
	if must.Get(l.Has("a")) {
		t.Error("the machine is still there")
	}
}

// resettingQEMU speaks the monitor's protocol. Its guest resets in the first boot, and runs on in the second.
// The events delay its replies, so that it ends before the last one is read.
const resettingQEMU = `#!/bin/sh
exec <&3 >&3
for id in 1 2; do
	read -r command
	yes '{"event": "RTC_CHANGE"}' | head -n 5000
	echo '{"id": '$id', "return": {}}'
done
if mkdir "$0.booted"; then
	echo '{"event": "SHUTDOWN", "data": {"guest": true, "reason": "guest-reset"}}'
else
	read -r command
fi
`

func TestRestartsAreCountedUntilThePowerIsCut(t *testing.T) {
	l, m := withQEMU(t, resettingQEMU)
	_, ended := serve(t, l)
	restarts := func() int { return must.Get(l.Status(t.Context())).Restarts[m.Name] }

	must.NoError(t, l.SwitchOn(t.Context(), m, nil))
	eventually.True(t, "the restart is counted", time.Minute, func() bool { return restarts() == 1 })
	must.NoError(t, l.CutPower(t.Context(), m.Name))
	must.NoError(t, l.SwitchOn(t.Context(), m, nil))
	if got := restarts(); got != 0 {
		t.Errorf("a machine that was just switched on has restarted %d times", got)
	}
	must.NoError(t, l.Stop(t.Context()))
	must.NoError(t, <-ended)
}

// withQEMU returns a lab with one machine, for which a script stands in.
func withQEMU(t *testing.T, script string) (Lab, Machine) {
	bin := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(bin, "qemu-system-x86_64"), []byte(script), 0o755))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	l := Lab(t.TempDir())
	m := Machine{Name: "a", Address: netip.MustParseAddr("10.0.2.65")}
	must.NoError(t, os.MkdirAll(l.path(m.Name, tpmDir), 0o700))
	return l, m
}

// obedientQEMU prints its arguments on the console, and shuts down when its power button is pressed.
const obedientQEMU = `#!/bin/sh
echo "$@"
exec <&3 >&3
id=0
while read -r command; do
	id=$((id + 1))
	echo '{"id": '$id', "return": {}}'
	case $command in *system_powerdown*) break ;; esac
done
echo '{"event": "SHUTDOWN", "data": {"guest": true, "reason": "guest-shutdown"}}'
`

func TestVirtualMachineIsCutHealedAndShutDown(t *testing.T) {
	l, m := withQEMU(t, obedientQEMU)
	_, ended := serve(t, l)
	after := func(verb Verb, node string) Power {
		must.Get(l.Send(t.Context(), Request{Verb: verb, Node: node}))
		return must.Get(l.Status(t.Context()))
	}
	for _, m.WithoutSeed = range []bool{true, false} {
		must.NoError(t, l.SwitchOn(t.Context(), m, nil))
		if status := after(Cut, m.Name); len(status.Cut) != 1 {
			t.Errorf("after cut: %+v", status)
		}
		if status := after(Heal, ""); len(status.Cut) != 0 || len(status.On) != 1 {
			t.Errorf("after heal: %+v", status)
		}
		if status := after(PowerOff, m.Name); len(status.On) != 0 {
			t.Errorf("after poweroff: %+v", status)
		}
		arguments := string(must.Get(os.ReadFile(l.Console(m.Name))))
		if strings.Contains(arguments, seedFile) == m.WithoutSeed {
			t.Errorf("%+v has the arguments %s", m, arguments)
		}
	}
	if _, err := l.Send(t.Context(), Request{Verb: Cut, Node: m.Name}); err == nil {
		t.Error("a machine that is off was disconnected")
	}
	must.NoError(t, l.Stop(t.Context()))
	must.NoError(t, <-ended)
}
