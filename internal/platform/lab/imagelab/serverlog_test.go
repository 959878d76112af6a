package imagelab

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

const gate = "[   76.999635] hostcheck[507]: verdict PASS at stage boot: 151 pass, 4 fail\n"

func failed(unit string) string {
	return "[\x1b[0;1;31mFAILED\x1b[0m] Failed to start \x1b[0;1;39m" + unit + "\x1b[0m - Something.\n"
}

func TestFailingServer(t *testing.T) {
	for name, c := range map[string]struct{ console, want string }{
		"starts":             {gate, ""},
		"second attempt":     {gate + failed("vault.service") + gate, ""},
		"third attempt":      {gate + failed("vault.service") + gate + gate, "vault.service"},
		"after consequences": {strings.Repeat("[DEPEND] Dependency failed for x.service.\n", 9) + gate + failed("vault.service") + gate + gate, "vault.service"},
		"after other units":  {strings.Repeat(failed("x.service"), 9) + gate + failed("vault.service") + gate + gate, "vault.service"},
		"OpenBao":            {gate + failed("openbao.service") + gate + gate, "openbao.service"},
		"another unit fails": {failed("chrony.service") + strings.Repeat(gate, 3), ""},
	} {
		t.Run(name, func(t *testing.T) {
			fake, node := fakeNode(t, func(int) {}, answer("boot", check.Pass))
			fmt.Fprint(fake.Console, c.console)
			if got := node.failedServer(attemptsOfALoop); got != c.want {
				t.Fatalf("failing server %q, want %q", got, c.want)
			}
			if c.want == "" {
				return
			}
			ctx, cancel := node.unlessServerFails(t.Context())
			defer cancel()
			if _, _, err := node.AwaitVerdict(ctx); !errors.Is(err, ErrServerFails) {
				t.Errorf("the wait ends with %v", err)
			}
		})
	}
}

func TestATimeoutNamesAServerThatHasFailedOnce(t *testing.T) {
	const named = "vault.service has failed to start"
	for name, c := range map[string]struct {
		console string
		err     error
		want    bool
	}{
		"the server has failed":       {gate + failed("vault.service") + gate, context.DeadlineExceeded, true},
		"no second attempt has begun": {gate + failed("vault.service"), context.DeadlineExceeded, true},
		"the first start still runs":  {gate, context.DeadlineExceeded, false},
		"the user has ended the wait": {gate + failed("vault.service") + gate, context.Canceled, false},
	} {
		t.Run(name, func(t *testing.T) {
			fake, node := fakeNode(t, func(int) {}, "")
			fmt.Fprint(fake.Console, c.console)
			fake.Stop(qemu.Shutdown{Guest: true, Reason: "guest-reset"}) // It has no disk with a log.
			err := node.explainServer(t.Context(), t.TempDir(), c.err)
			if !errors.Is(err, c.err) || strings.Contains(hints.Render(err), named) != c.want {
				t.Errorf("error %v; want %v, and that it contains %q is %t", err, c.err, named, c.want)
			}
		})
	}
}
