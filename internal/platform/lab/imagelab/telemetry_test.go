package imagelab

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu/qemutest"
)

// fakeNode is a node whose agent sends the given responses in order, and then repeats the last one. It calls requested with the number of each request.
func fakeNode(t *testing.T, requested func(n int), answers ...string) (*qemutest.Machine, *Node) {
	t.Helper()
	authority := newAuthority(t)
	given := credentials(t, authority)
	pair, err := tls.X509KeyPair(given["strongroom.tls.crt"].Reveal(), given["strongroom.tls.key"].Reveal())
	if err != nil {
		t.Fatal(err)
	}
	var asked atomic.Int64
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/report" {
			http.NotFound(w, r)
			return
		}
		n := int(asked.Add(1))
		requested(n)
		answer := answers[min(n, len(answers))-1]
		if answer == "" {
			http.Error(w, "no report yet", http.StatusServiceUnavailable)
			return
		}
		io.WriteString(w, answer)
	}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()
	t.Cleanup(server.Close)
	fake := qemutest.New(t, map[int]string{PortTelemetry: server.Listener.Addr().String()})
	fmt.Fprintln(fake.Console, "last words")
	return fake, &Node{fake.Machine, Services{}.withDefaults(), authority.ClientTLS(), authority}
}

func answer(stage string, verdict check.Verdict) string {
	return fmt.Sprintf(`{"schema": "strongroom.report/v1", "stage": %q, "verdict": %q, "controls": [
		{"id": "memory-swap-off", "severity": "must", "outcome": "fail"},
		{"id": "time-source", "severity": "should", "outcome": "fail"},
		{"id": "kernel-lockdown", "severity": "must", "outcome": "unknown"}]}`, stage, verdict)
}

func TestAwaitVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		answers []string
		want    string // stage and verdict
	}{
		"open gate, then the server is checked":   {[]string{"", answer("boot", check.Pass), answer("run", check.Pass)}, "run pass"},
		"the server needs a moment":               {[]string{answer("run", check.Fail), answer("run", check.Unknown), answer("run", check.Pass)}, "run pass"},
		"closed gate":                             {[]string{"", answer("boot", check.Fail)}, "boot fail"},
		"a check is late while the server starts": {[]string{answer("boot", check.Unknown), answer("run", check.Pass)}, "run pass"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			_, node := fakeNode(t, func(int) {}, c.answers...)
			document, body, err := node.AwaitVerdict(ctx)
			if err != nil {
				t.Fatal(err)
			}
			if got := document.Stage.String() + " " + string(document.Verdict); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
			if string(body) != c.answers[len(c.answers)-1] {
				t.Errorf("the report was modified: %q", body)
			}
		})
	}
}

func TestUnknownVerdictBecomesFinalAtEveryStage(t *testing.T) {
	for _, stage := range []control.Stage{control.StageBoot, control.StageRun} {
		if got := timeToSettle(&report.Document{Stage: stage, Verdict: check.Unknown}); got != settleUnknown {
			t.Errorf("at stage %s after %s, want %s", stage, got, settleUnknown)
		}
	}
}

// A reader that gave up early would ask again, and so keep the node too busy to answer.
func TestABusyNodeMayTakeLongerForItsReportThanForAHandshake(t *testing.T) {
	t.Parallel()
	_, node := fakeNode(t, func(int) { time.Sleep(handshakeTimeout + time.Second) }, answer("run", check.Pass))
	document, _, err := node.Report(t.Context())
	if err != nil || document.Verdict != check.Pass {
		t.Errorf("report %+v, error %v; want the verdict pass", document, err)
	}
}

// Without a verdict the error has the last response, and the end of the console.
func TestAwaitVerdictFails(t *testing.T) {
	for name, c := range map[string]struct {
		answer string
		want   string
	}{
		"no report":            {"", "status 503"},
		"server never checked": {answer("boot", check.Pass), "the gate is open"},
		"another schema":       {`{"schema": "strongroom.report/v9"}`, "strongroom.report/v9"},
		"other than a node":    {"<html>", "cannot decode report"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			timeIsOver := func(n int) {
				if n > 1 { // the first answer has come
					cancel(context.DeadlineExceeded)
				}
			}
			_, node := fakeNode(t, timeIsOver, c.answer)
			_, _, err := node.AwaitVerdict(ctx)
			if err == nil || !strings.Contains(hints.Render(err), c.want) || !strings.Contains(hints.Render(err), "last words") {
				t.Errorf("error %v, want it to hold %q and the console", err, c.want)
			}
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("error %v, want a timeout", err)
			}
		})
	}
}

// AwaitVerdict returns when the machine stops.
func TestAwaitVerdictOfStoppedMachine(t *testing.T) {
	fake, node := fakeNode(t, func(int) {}, "")
	fake.Stop(qemu.Shutdown{Guest: true, Reason: "guest-reset"})
	_, _, err := node.AwaitVerdict(t.Context())
	if !errors.Is(err, qemu.ErrStopped) || !strings.Contains(hints.Render(err), "guest-reset") {
		t.Errorf("error %v, want that the guest reset itself", err)
	}
}

// Without slots, an initrd that has not found the root stays idle for ever.
func TestAwaitVerdictEndsWhenTheInitrdHasFailed(t *testing.T) {
	fake, node := fakeNode(t, func(int) {}, "")
	fmt.Fprintln(fake.Console, "[DEPEND] Dependency failed for initrd-root-fs.target - Initrd Root File System.")
	fmt.Fprintln(fake.Console, "[  OK  ] Reached target initrd.target - Initrd Default Target.")
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if _, _, err := node.AwaitVerdict(ctx); !errors.Is(err, qemu.ErrBootFailed) {
		t.Errorf("error %v, want a failed boot", err)
	}
}

// AwaitVerdict returns when the boot cannot complete, and names the cause, which is no longer among the last lines.
func TestAwaitVerdictOfFailedBoot(t *testing.T) {
	fake, node := fakeNode(t, func(int) {}, "")
	const cause = "[ TIME ] Timed out waiting for device dev-disk-by\\x2dpartlabel-var.device."
	fmt.Fprintf(fake.Console, "[\x1b[0;1;31m TIME \x1b[0m] Timed out waiting for device \x1b[0;1;39mdev-disk-by\\x2dpartlabel-var.device\x1b[0m.\n")
	// systemd 257 writes this colour with colons.
	fmt.Fprintln(fake.Console, "[\x1b[0;1;38:5:185mDEPEND\x1b[0m] Dependency failed for local-fs.target - Local File Systems.")
	fmt.Fprint(fake.Console, strings.Repeat("[  OK  ] Stopped something else.\n", 20))
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	_, _, err := node.AwaitVerdict(ctx)
	if !errors.Is(err, qemu.ErrBootFailed) || !strings.Contains(hints.Render(err), cause) {
		t.Errorf("error %v, want %q", err, cause)
	}
}
